import Hypervisor
import JSON
import Libvirt
import PlatformKit

/// A disk of a running guest, as QEMU's block layer has it.
///
/// An NBD connection keeps the size that it began with, and libvirt cannot replace one. So this asks QEMU directly to
/// move the disk to a new connection. libvirt knows the block nodes by name, so the disk goes to a spare node first,
/// and from there to a new one with the old name. It works after every command, and `reconnect` can start over at any.
struct LiveDisk {
    private let domain: Domain
    private let device: String
    private let socket: String
    /// The NBD node, and the raw node above it, which newer versions of libvirt leave out.
    private let storage, format: String
    private let spare: String

    init(_ disk: GuestDisk, of guest: String, in domain: Domain) throws {
        self.domain = domain
        device = "/machine/peripheral/\(DeviceDefaults.alias(disk.volumeID))"
        socket = "\(LibvirtDaemon.guestsInXML)/\(guest)/\(disk.socketName)"
        let alias = "<alias name='\(DeviceDefaults.alias(disk.volumeID))'"
        let element = try domain.xml().split(separator: "<disk ").dropFirst().first { $0.contains(alias) }
        let index = element?.split(separator: " index='").dropFirst().first?.prefix(while: \.isNumber)
        guard let index, !index.isEmpty else { throw HypervisorError.refused("The guest does not have the volume.") }
        storage = "libvirt-\(index)-storage"
        format = "libvirt-\(index)-format"
        spare = "ringfort-\(index)-spare"
    }

    /// Moves the disk to a new connection. Returns false if the export does not offer `bytes` yet.
    func reconnect(toHave bytes: Int) throws -> Bool {
        let sizes = try nodeSizes()
        let hasFormat = sizes[format] != nil
        // A spare node that an interrupted call has left may be in use.
        if sizes[spare] == nil {
            if let size = sizes[storage], size >= bytes { return true }
            try connect(spare)
            guard try nodeSizes()[spare, default: 0] >= bytes else {
                try disconnect(spare)
                return false
            }
        }
        try use(spare, belowFormat: hasFormat)
        if sizes[storage] != nil { try disconnect(storage) }
        try connect(storage)
        try use(storage, belowFormat: hasFormat)
        try disconnect(spare)
        return try nodeSizes()[storage, default: 0] >= bytes
    }

    /// Tells the guest the size of the disk's connection.
    func announceSize() throws {
        let sizes = try nodeSizes()
        guard let size = sizes[storage] else { throw HypervisorError.failed("QEMU has no node \(storage).") }
        let top = sizes[format] == nil ? storage : format
        try send("block_resize", ["node-name": .string(top), "size": .integer(size)])
    }

    private func nodeSizes() throws -> [String: Int] {
        var sizes: [String: Int] = [:]
        for node in try send("query-named-block-nodes", ["flat": true]).array ?? [] {
            if let name = node["node-name"]?.string { sizes[name] = node["image"]?["virtual-size"]?.integer }
        }
        return sizes
    }

    private func connect(_ node: String) throws {
        let server: JSONValue = ["type": "unix", "path": .string(socket)]
        try send("blockdev-add", options(of: node, driver: "nbd", JSONMember("server", server)))
    }

    private func disconnect(_ node: String) throws { try send("blockdev-del", ["node-name": .string(node)]) }

    /// QEMU finishes the requests in flight before it switches, and holds back new ones meanwhile.
    private func use(_ node: String, belowFormat: Bool) throws {
        if belowFormat {
            let changed = options(of: format, driver: "raw", JSONMember("file", .string(node)))
            try send("blockdev-reopen", ["options": [changed]])
        } else if try send("qom-get", ["path": .string(device), "property": "drive"]).string != node {
            // QEMU aborts if a device is given the node that it has.
            let change: JSONValue = ["path": .string(device), "property": "drive", "value": .string(node)]
            do { try send("qom-set", change) } catch HypervisorError.failed {
                // The node must be in the device's thread, which is the I/O thread once the guest's driver is loaded.
                try send("x-blockdev-set-iothread", ["node-name": .string(node), "iothread": "iothread1"])
                try send("qom-set", change)
            }
        }
    }

    /// What libvirt makes of the `<driver>` element in `DeviceDefaults.disk`.
    private func options(of node: String, driver: String, _ source: JSONMember) -> JSONValue {
        [
            "node-name": .string(node), "driver": .string(driver), source.name: source.value, "read-only": false,
            "discard": "unmap", "cache": ["direct": true, "no-flush": false],
        ]
    }

    @discardableResult
    private func send(_ command: String, _ arguments: JSONValue) throws -> JSONValue {
        let request: JSONValue = ["execute": .string(command), "arguments": arguments]
        let text = try domain.monitorCommand(request.text)
        guard let result = try JSONValue(parsing: Array(text.utf8))["return"] else {
            throw HypervisorError.failed("QEMU refused \(command): \(text)")
        }
        return result
    }
}
