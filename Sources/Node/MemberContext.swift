package import LocalNode
package import Membership

/// What a running member's logic needs of it: its files, its map and its calls to the other nodes.
package struct MemberContext: Sendable {
    package let directory: ClusterDirectory
    package let identity: ClusterIdentity
    package let map: MapService
    package let calls: NodeCalls

    package init(directory: ClusterDirectory, identity: ClusterIdentity, map: MapService, calls: NodeCalls) {
        self.directory = directory
        self.identity = identity
        self.map = map
        self.calls = calls
    }
}
