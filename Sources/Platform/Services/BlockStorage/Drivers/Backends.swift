import DiskImages
import PlatformKit
import SQL
import VirtualDisk

/// The backends of the cloud: which one a volume type asks for, and the driver that reaches it.
struct Backends: Sendable {
    let configuration: BlockStorageConfiguration
    let keys: VolumeKeys

    static let vendor = "Ringfort"
    static let storageProtocol = "nbd"
    /// What all backends have in common. An extra spec without a scope must match a capability.
    static let capabilities = [
        "vendor_name": vendor, "storage_protocol": storageProtocol, "thin_provisioning_support": "True",
        "multiattach": "False",
    ]
    private static let driverSpecs = ["volume_backend_name", "capabilities:volume_backend_name"]
    static let policySpec = "ringfort:storage_policy"

    /// Throws `Wait` for a file on another node, which leaves the work to that node.
    func driver(for disk: Disk) throws -> any VolumeDriver {
        let backend = disk.backend
        switch backend.driver {
        case .store: return StoreDriver(library: library(of: disk), keyID: disk.keyID)
        case .file:
            guard backend.node == configuration.nodeID else {
                throw Wait(for: "the node that has the file", until: Signal(.node, backend.node ?? ""))
            }
            return FileDriver(directory: configuration.fileDirectory, scratch: configuration.scratchDirectory)
        }
    }

    func library(policy: Int) -> DiskLibrary {
        var library = DiskLibrary(store: configuration.disks(policy), clock: configuration.world.clock)
        library.keys = keys
        return library
    }

    /// For a disk of the `store` driver.
    func library(of disk: Disk) -> DiskLibrary { library(policy: disk.backend.policy ?? 0) }

    /// Chooses the backend for a volume of this type. `current` is kept if the type allows it.
    func schedule(_ type: VolumeType, preferring current: Backend?, in rows: SQLConnection) throws -> Result<
        Backend, Fault
    > {
        func refusal(_ reason: String) -> Result<Backend, Fault> {
            .failure(.invalid("No backend suits volume type \(type.name): \(reason)."))
        }
        for (key, value) in type.specs.sorted(by: { $0.key < $1.key }) where !Self.driverSpecs.contains(key) {
            guard !key.contains(":") || key.hasPrefix("capabilities:") else { continue }
            let capability = Self.capabilities[String(key.trimmingPrefix("capabilities:"))]
            guard capability?.lowercased() == value.trimmingPrefix("<is> ").lowercased() else {
                return refusal("none has \(key)=\(value)")
            }
        }
        if let zones = type.specs[VolumeType.zonesSpec].nonEmpty,
            !zones.split(whereSeparator: { $0 == "," || $0 == " " }).contains(HostService.zone[...])
        {
            return refusal("its availability zones must include \(HostService.zone)")
        }
        guard let driver = Backend.Driver(rawValue: Self.driverSpecs.compactMap({ type.specs[$0] }).first ?? "store")
        else {
            return refusal("volume_backend_name must be store or file")
        }
        let nodes = try HostService.enabled(for: driver, in: rows).map(\.nodeID)
        guard !nodes.isEmpty else { return refusal("the \(driver) driver is disabled or not running") }
        switch driver {
        case .file:
            let node = [current?.node, configuration.nodeID].compactMap { $0 }.first(where: nodes.contains) ?? nodes[0]
            return .success(Backend(driver: .file, node: node))
        case .store:
            let name = type.specs[Self.policySpec]
            let all = configuration.policies()
            let staysInDefault = all.contains { $0.isDefault && $0.number == current?.policy }
            let fast = name == nil && !staysInDefault ? all.first(where: \.isForGuests) : nil
            let policy = fast ?? all.first { name.map($0.answers) ?? $0.isDefault }
            guard let policy, !policy.isClosed else { return refusal("its storage policy is unknown or deprecated") }
            try rows.run("INSERT INTO used_policy VALUES (?) ON CONFLICT DO NOTHING", [.integer(Int64(policy.number))])
            return .success(Backend(driver: .store, policy: policy.number))
        }
    }

    /// As Cinder names a backend: `host@driver#pool`. All nodes serve the store, so its host is `ringfort`.
    func name(of backend: Backend, in rows: SQLConnection) throws -> String {
        switch backend.driver {
        case .store:
            let policy = configuration.policies().first { $0.number == backend.policy }
            return "\(HostService.storeHost)#\(policy?.name ?? "\(backend.policy ?? 0)")"
        case .file:
            let service = try HostService.all(
                where: "node_id = ? AND host LIKE '%@file'", [SQLValue(backend.node)], in: rows)
            return "\(service.first?.host ?? "unknown@file")#file"
        }
    }
}

extension Int {
    /// This many GiB, in bytes.
    var gibibytes: Int64 { Int64(self) << 30 }
}
