package import ClusterMap
import JSON
package import LocalNode
package import RemoteCalls

/// What a node knows about its devices' space beyond their status. Version 1.0 reports none of it.
package struct SpaceReport: StoredValue {
    package struct Device: StoredValue {
        let id: Int
        let fileSystem: FileSystemFacts?
        let growth: SpaceHistory.Growth?

        package init(id: Int, fileSystem: FileSystemFacts?, growth: SpaceHistory.Growth?) {
            self.id = id
            self.fileSystem = fileSystem
            self.growth = growth
        }
    }

    package static let call = NodeCall<Nothing, SpaceReport>("node.space", timeout: .seconds(3))

    /// The node's time, in seconds since 1970.
    let time: Int64
    let devices: [Device]

    package init(time: Int64, devices: [Device]) {
        self.time = time
        self.devices = devices
    }

    /// `FileSystemFacts.id` by device, from those of the nodes that respond.
    package static func fileSystems(of nodes: [MapNode], _ directory: ClusterDirectory) throws -> [UInt16: String] {
        let client = try NodeClient(of: directory)
        defer { client.close() }
        let reports = try CallClient(client, in: directory).ask(all: nodes, call, Nothing())
        var ids: [UInt16: String] = [:]
        for device in reports.flatMap({ (try? $0.get())?.devices ?? [] }) {
            ids[UInt16(clamping: device.id)] = device.fileSystem?.id
        }
        return ids
    }
}
