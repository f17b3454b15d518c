import JSON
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
}
