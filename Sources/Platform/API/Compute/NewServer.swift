import PlatformKit

/// A server with one existing port, whose disks are all volumes.
package struct NewServer: Encodable, Sendable {
    /// One of its volumes.
    package struct Disk: Encodable, Sendable {
        private let sourceType, uuid: String
        private let destinationType = "volume"
        private var bootIndex, volumeSize: Int?
        private var deleteOnTermination: Bool?

        /// A new root volume of `size` GiB, which is deleted with the server.
        package init(rootFrom image: String, size: Int) {
            (sourceType, uuid) = ("image", image)
            (bootIndex, volumeSize, deleteOnTermination) = (0, size, true)
        }

        /// An existing volume, which outlives the server.
        package init(volume: String) { (sourceType, uuid) = ("volume", volume) }
    }

    private struct Network: Encodable { let port: String }

    private enum CodingKeys: String, ExactKey {
        case name, networks, tags
        case flavorID = "flavorRef"
        case zone = "availability_zone"
        case disks = "block_device_mapping_v2"
    }

    private let name, flavorID: String
    private let zone: String?
    private let networks: [Network]
    private let disks: [Disk]
    private let tags: [String]

    package init(name: String, flavorID: String, zone: String?, portID: String, disks: [Disk], tags: [String]) {
        (self.name, self.flavorID, self.zone) = (name, flavorID, zone)
        (networks, self.disks, self.tags) = ([Network(port: portID)], disks, tags)
    }
}
