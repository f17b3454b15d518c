import Daemon
import Glibc
import JSON

/// What a directory says about the device in it: its files `device.json` and `generation`.
package struct DeviceLabel: Decodable, Equatable, Sendable {
    package var cluster: String
    package var device: Int
    /// Rises when another disk or path takes the device's place, so a disk with a lower number is out of date.
    package var generation: Int?

    /// An operator creates a file of this name in an empty directory to give up the disk that was there.
    package static let newDiskMarker = "new-disk"
    private static let maxBytes = 64 << 10

    package init(cluster: String, device: Int, generation: Int? = nil) {
        self.cluster = cluster
        self.device = device
        self.generation = generation
    }

    /// `nil` if the directory has no readable `device.json`. Blocks.
    package static func read(in directory: String) -> DeviceLabel? {
        guard let bytes = try? AtomicFile.read(directory + "/device.json", limit: maxBytes),
            var label = try? JSONValue(parsing: bytes).read(as: DeviceLabel.self)
        else { return nil }
        let number = try? AtomicFile.read(directory + "/generation", limit: 32)
        label.generation = number.flatMap { Int(String(decoding: $0, as: UTF8.self)) }
        return label
    }

    /// Which device it is, for an operator of the cluster with this id.
    package func description(forCluster own: String? = nil) -> String {
        let name = cluster.prefix(64).filter { $0.isLetter || $0.isNumber }
        guard let own else { return "device \(device) of cluster \(name)" }
        return own == cluster
            ? "device \(device) of this cluster" : "device \(device) of cluster \(name) (this cluster is \(own))"
    }
}

/// `DIR/device-ID.path`: where `ringfort device set-path` has found a device. The node removes the file when it has
/// opened the device again.
package struct PathRequests: Sendable {
    private let directory: ClusterDirectory

    /// What the cluster map can hold.
    package static let maxPathBytes = 1024

    package init(_ directory: ClusterDirectory) { self.directory = directory }

    package func path(of device: Int) -> String? {
        (try? AtomicFile.read(file(device), limit: Self.maxPathBytes)).map { String(decoding: $0, as: UTF8.self) }
    }

    package func add(_ path: String, for device: Int) throws {
        try AtomicFile.update(path.utf8, at: file(device))
    }

    /// Leaves a later request for another path alone.
    package func remove(_ path: String, for device: Int) {
        if self.path(of: device) == path { unlink(file(device)) }
    }

    private func file(_ device: Int) -> String { directory.file("device-\(device).path") }
}

extension ClusterDirectory {
    /// The generation of the disk that a device had last, according to `disks.json`; 0 if it has had none.
    package func generation(ofDevice device: Int) throws -> Int {
        struct Disk: Decodable { let device, generation: Int }
        struct Register: Decodable { let disks: [Disk] }
        let register = try JSONFile(file("disks.json"), version: 1).read(Register.self, limit: 1 << 20)
        return register?.disks.first { $0.device == device }?.generation ?? 0
    }

    /// Whether an absolute path holds one of these devices of this directory's cluster. Blocks.
    package func holdsDevice(at path: String, among devices: [Int]) -> Bool {
        guard path.hasPrefix("/"), let label = DeviceLabel.read(in: path) else { return false }
        return label.cluster == (try? load())?.clusterID && devices.contains(label.device)
    }
}
