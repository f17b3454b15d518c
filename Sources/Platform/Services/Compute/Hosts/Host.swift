import PlatformKit
import SQL
import ServiceAPI

/// A node that runs guests. The API shows it as a service and as a hypervisor; its id is also its resource provider's.
struct Host: Record {
    static let table = "compute_host"
    /// A host is down when its last heartbeat is older.
    static let timeout = 60 * Moment.second
    /// The name of its service.
    static let binary = "nova-compute"

    let id: ProviderID
    let number: Int
    let name: String
    var nodeID = ""
    var ipAddress = ""
    /// For live migration and consoles.
    var address = ""
    var vcpus = 0
    var ram = 0
    var virtType = ""
    var hypervisorVersion = 0
    var architecture = ""
    var cpuModel = ""
    var isDisabled = false
    var disabledReason: String?
    var isForcedDown = false
    var updatedAt: Int64 = 0
    /// When a majority of the voters declared it lost. Its next heartbeat ends that.
    var lostAt: Int64?
    /// The `HostLoad` of its last heartbeat.
    var cpuPercent, usedRam: Int?
    /// As in `HostResources`.
    var cpuFeatures: String?

    func isUp(at now: Int64) -> Bool { !isForcedDown && silence(at: now) < Self.timeout }

    /// The time since its last heartbeat. One from a clock that was far ahead says nothing about now.
    func silence(at now: Int64) -> Int64 { updatedAt - now > Self.maxLead ? .max : now - updatedAt }

    static let maxLead = 120 * Moment.second

    /// Whether all its servers are leaving it.
    var isVacated: Bool { lostAt != nil || disabledReason == Maintenance.reason }

    /// MiB that are left for the host: 1 GiB for the system, the node, OVN and libvirt, and a tenth for what grows with
    /// the guests: their QEMU processes and exports, and the store's buffers.
    static func reservedMemory(of total: Int) -> Int { min(1024 + total / 10, total / 2) }

    static func find(named name: String?, in rows: SQLConnection) throws -> Host? {
        try all(where: "name = ?", [.text(name ?? "")], in: rows).first
    }

    static func allByNumber(in rows: SQLConnection) throws -> [Host] {
        try all(where: "1 = 1 ORDER BY number", in: rows)
    }

    /// The one whose service or hypervisor the path names; see `HostIDView`.
    static func find(inPathOf call: Call, _ rows: SQLConnection) throws -> Host {
        let found =
            call.minor >= 53
            ? try find(ProviderID(FieldOption.uuid.check(call["id"], named: "id").lowercased()), in: rows)
            : try all(where: "number = ?", [.integer(Int64(call["id"]) ?? -1)], in: rows).first
        guard let found else { throw Fault.notFound("Compute host", call["id"]) }
        return found
    }

    /// The host that a request names, which must exist.
    static func requested(_ name: String?, in rows: SQLConnection) throws -> Host? {
        try name.map { name in
            guard let host = try find(named: name, in: rows) else {
                throw Fault.invalid("Compute host \(name.prefix(255)) could not be found.")
            }
            return host
        }
    }
}

/// Hosts with shared metadata. The key `availability_zone` puts them in a zone.
struct Aggregate: Record {
    static let table = "host_aggregate"
    static let zoneKey = "availability_zone"

    let id: AggregateID
    let number: Int
    var name: String
    var hosts: [String] = []
    var metadata: [String: String] = [:]
    let createdAt: Int64
    var updatedAt: Int64?

    var zone: String? { metadata[Self.zoneKey] }
}

/// The availability zone of each host.
struct Zones: Sendable {
    /// Of the hosts that no aggregate puts elsewhere.
    static let standard = "nova"

    private var byHost: [String: String] = [:]

    init(_ aggregates: [Aggregate]) {
        for aggregate in aggregates {
            for host in aggregate.hosts { byHost[host] = aggregate.zone ?? byHost[host] }
        }
    }

    init(in rows: SQLConnection) throws { self.init(try Aggregate.all(in: rows)) }

    subscript(host: String) -> String { byHost[host] ?? Self.standard }

    func require(_ zone: String) throws {
        guard zone == Self.standard || byHost.values.contains(zone) else {
            throw Fault.invalid("The requested availability zone is not available")
        }
    }
}
