package import HostNetwork
package import Hypervisor
import NIOCore
package import PlatformKit
import SQL
package import ServiceAPI

/// What the service does for the agents of hosts, on whichever node they run.
extension ComputeService {
    /// The most bytes of a kernel or ramdisk in one response.
    private static let bootFilePiece = 1 << 20

    package var ownHost: HostIdentity {
        let node = context.configuration
        return HostIdentity(name: node.hostName, nodeID: node.nodeID, address: node.address)
    }

    /// What the agent of this node's host asks.
    package var controlPlane: any ControlPlane { controlPlane(of: ownHost) }

    package func controlPlane(of host: HostIdentity) -> any ControlPlane { control(host) }

    /// Changes with every write but heartbeats and leases. `nil` on SQLite, where other processes' writes do not show.
    package var revision: UInt64? { context.database.isOnServer ? context.database.revision : nil }

    /// Stores many heartbeats in one transaction. Returns the names of the hosts that need not register again.
    package func record(heartbeats: [(host: HostIdentity, load: HostLoad)]) throws -> Set<String> {
        let sorted = heartbeats.sorted { $0.host.name < $1.host.name }
        return try context.write(locking: sorted.map { .host($0.host.name) }) { change in
            change.rows.keepRevision()
            let select = "SELECT name, node_id, cpu_percent, used_ram, ram FROM compute_host WHERE name IN"
            let rows = try change.rows.rows(select, among: sorted.map { .text($0.host.name) })
            let byName = Dictionary(rows.map { ($0.text("name"), $0) }) { $1 }
            var known: Set<String> = []
            for (host, load) in sorted {
                guard let row = byName[host.name], row.text("node_id") == host.nodeID else { continue }
                known.insert(host.name)
                context.conditions.receive(load, from: host.name)
                func differs(_ column: String, _ value: Int, by step: Int64) -> Bool {
                    row.integer(column).map { abs($0 - Int64(value)) > step } ?? true
                }
                guard
                    differs("cpu_percent", load.cpuPercent, by: 4)
                        || differs("used_ram", load.usedMemoryMiB, by: (row.integer("ram") ?? 0) / 50)
                else { continue }
                _ = try control(host).store(load, change)
            }
            let update = "UPDATE compute_host SET updated_at = ?, lost_at = NULL WHERE name IN"
            _ = try change.rows.rows(update, [.integer(change.now)], among: known.sorted().map(SQLValue.text))
            return known
        }
    }

    /// The servers of all projects whose guests do not work, or may not. It is cheap enough to ask every second.
    package func conditions() throws -> [ServerID: GuestCondition] {
        Dictionary(try context.conditions.affected().map { ($0.id, $0.condition) }) { first, _ in first }
    }

    /// Long lists of servers show the addresses that this has last found.
    package func refreshAddresses(of host: HostIdentity) throws { try control(host).refreshAddresses() }

    /// Keeps new servers away from a host at once, instead of when its last heartbeat expires.
    package func markDown(_ host: HostIdentity) throws {
        try context.write(locking: [.host(host.name)]) { change in
            try change.rows.run(
                "UPDATE compute_host SET updated_at = ?1 WHERE node_id = ?2 AND updated_at > ?1",
                [.integer(change.now - Host.timeout), .text(host.nodeID)])
        }
    }

    /// Responds to a guest.
    package func metadata(for request: MetadataRequest) throws -> MetadataResponse {
        try MetadataHandler(context: context).respond(to: request)
    }

    package func metadataCopies(for host: String, known: [String: String]) throws -> CopyChanges<DocumentsCopy> {
        try MetadataHandler(context: context).copies(for: host, known: known)
    }

    /// A piece of a kernel or ramdisk. It is empty at the end.
    package func bootFile(_ id: String, from offset: Int) throws -> [UInt8] {
        let images = try context.images(as: .nova, "")
        var bytes: [UInt8] = []
        let size = try images.find(ImageID(id))?.size
        guard offset == 0 || offset < size ?? 0 else { return [] }
        let range = size.flatMap { $0 > Self.bootFilePiece ? offset..<min($0, offset + Self.bootFilePiece) : nil }
        try images.download(ImageID(id), range: range) { bytes += $0.readableBytesView }
        return bytes
    }

    private func control(_ host: HostIdentity) -> HostControl {
        HostControl(context: context, name: host.name, nodeID: host.nodeID, ipAddress: host.address)
    }
}
