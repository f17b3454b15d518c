import JSON
import PlatformKit
import SQL
import ServiceAPI

/// The id of a host's service and hypervisor, which was a number at first.
struct HostIDView: Document {
    @Field(["id", .until(52)]) var number = 0
    @Field(.since(53)) var id: ProviderID
}

extension HostIDView {
    init(_ host: Host) {
        self.init()
        number = host.number
        id = host.id
    }
}

/// Whether a host may get new servers.
enum HostStatus: String, FieldChoice { case enabled, disabled }

/// What a host's service and its hypervisor both show.
struct HostStateView: Document {
    /// Whether it sends heartbeats.
    enum State: String, FieldChoice { case up, down }

    @Field(.inline) var id: HostIDView
    var status = HostStatus.enabled
    var state = State.up
}

extension HostStateView {
    init(_ host: Host, at now: Int64) {
        self.init()
        id = HostIDView(host)
        status = host.isDisabled ? .disabled : .enabled
        state = host.isUp(at: now) ? .up : .down
    }
}

/// A host in `os-services`.
struct HostServiceView: Document {
    static let envelope: Envelope = "service"

    @Field(.inline) var state: HostStateView
    var binary = Host.binary
    var host = ""
    var zone = ""
    @Field var updatedAt: Moment
    var disabledReason: String?
    @Field(.since(11)) var forcedDown = false
}

extension HostServiceView {
    init(_ host: Host, _ zones: Zones, at now: Int64) {
        self.init()
        state = HostStateView(host, at: now)
        self.host = host.name
        zone = zones[host.name]
        updatedAt = Moment(host.updatedAt)
        disabledReason = host.disabledReason
        forcedDown = host.isForcedDown
    }
}

/// A host in `os-hypervisors`.
struct HypervisorView: Document {
    /// One of its servers.
    struct Guest: Document {
        @Field var uuid: ServerID
        var name = ""
    }

    static let envelope: Envelope = "hypervisor"

    @Field(.inline) var state: HostStateView
    var hypervisorHostname = ""
    @Field(.omitsNil) var servers: [Guest]?

    func adapted(to coding: Coding) -> HypervisorView? {
        guard coding.minor < 75, servers?.isEmpty == true else { return nil }
        var older = self
        older.servers = nil
        return older
    }
}

/// A hypervisor with its hardware and its usage.
struct HypervisorDetailView: Document {
    /// Its processors.
    struct CPU: Document {
        var arch = ""
        var model = ""
    }

    /// The same host in `os-services`.
    struct Service: Document {
        @Field(.inline) var id: HostIDView
        var host = ""
        var disabledReason: String?
    }

    static let envelope: Envelope = "hypervisor"

    @Field(.inline) var summary: HypervisorView
    var hypervisorType = "QEMU"
    var hypervisorVersion = 0
    var hostIP = ""
    @Field(["cpu_info", .until(27)]) var cpuText = ""
    @Field([.since(28), .until(87)]) var cpuInfo = CPU()
    var service = Service()
    @Field([.inline, .until(87)]) var amounts: HypervisorAmounts
    @Field(.since(88)) var uptime: String?

    func adapted(to coding: Coding) -> HypervisorDetailView? {
        var older = self
        older.summary = summary.adapted(to: coding) ?? summary
        older.cpuText = cpuInfo.stored.text
        return older
    }
}

extension HypervisorDetailView {
    init(_ host: Host, _ summary: HypervisorView) {
        self.init()
        self.summary = summary
        hypervisorVersion = host.hypervisorVersion
        hostIP = host.ipAddress
        cpuInfo = CPU(arch: host.architecture, model: host.cpuModel)
        service.id = HostIDView(host)
        service.host = host.name
        service.disabledReason = host.disabledReason
    }
}

/// What some hosts have and use. They have no disks of their own: those of servers are in the store.
struct HypervisorAmounts: Document {
    var vcpus = 0
    var vcpusUsed = 0
    var memoryMB = 0
    @Field("memory_mb_used") var usedMemoryMB = 0
    var freeRamMB = 0
    var runningVMs = 0
    var currentWorkload = 0
    var localGB = 0
    @Field("local_gb_used") var usedLocalGB = 0
    var freeDiskGB = 0
    var diskAvailableLeast = 0

    mutating func add(_ host: Host, _ rows: SQLConnection) throws {
        let used = try rows.row(
            """
            SELECT count(*) AS n, count(task_state) AS busy, sum(cores) AS cores, sum(ram) AS ram FROM server
            WHERE host = ? AND deleted_at IS NULL
            """, [.text(host.name)])
        vcpus += host.vcpus
        vcpusUsed += used?.number("cores") ?? 0
        memoryMB += host.ram
        usedMemoryMB += (used?.number("ram") ?? 0) + Host.reservedMemory(of: host.ram)
        freeRamMB = memoryMB - usedMemoryMB
        runningVMs += used?.number("n") ?? 0
        currentWorkload += used?.number("busy") ?? 0
    }
}

/// All enabled hypervisors together.
struct HypervisorStatisticsView: Document {
    static let envelope: Envelope = "hypervisor_statistics"

    @Field(.inline) var amounts: HypervisorAmounts
    var count = 0
}

/// `GET /os-hypervisors/{id}/uptime`.
struct HypervisorUptimeView: Document {
    static let envelope: Envelope = "hypervisor"

    @Field(.inline) var summary: HypervisorView
    var uptime: String?
}
