import Access
import Daemon
import LocalNode
import Membership
import NIOCore
import NIOPosix
import Node
import StorageWire

extension Scratch {
    /// The caller closes the map.
    func nodeWithoutPeers() throws -> (map: MapService, calls: NodeCalls) {
        let identity = try directory.openOrCreate()
        let map = try MapService(
            path: directory.file("cluster.map"), nodeID: "n", clusterID: identity.clusterID,
            checks: ChangeChecks(folder: { _ in }, settings: { _, _ in }),
            surroundings: .system(
                group: MultiThreadedEventLoopGroup.singleton, credentials: try identity.wireCredentials(),
                logger: silent))
        return (map, NodeCalls(map: map, clusterKey: identity.accessKey))
    }
}
