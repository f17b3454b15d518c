import Hypervisor
import PlatformKit
import SQL
import ServiceAPI
import Synchronization

/// Which servers have a `GuestCondition`: what the rows say, and what heartbeats have said since.
final class ServerConditions: Sendable {
    struct Affected: Sendable {
        let id: ServerID
        let name, projectID, host: String
        let condition: GuestCondition
    }

    /// On SQLite, the revision does not show another process's writes.
    private static let maxCacheAge = 2 * Moment.second

    private let database: Database
    private let world: World
    /// By host, and then by server.
    private let reports = Mutex<[String: [String: GuestCondition]]>([:])
    private let cache = Mutex<(revision: UInt64, readAt: Int64, servers: [Affected])?>(nil)

    init(database: Database, world: World) {
        self.database = database
        self.world = world
    }

    /// Only notes it, so that a heartbeat never waits for the lock of a server.
    func receive(_ load: HostLoad, from host: String) { reports.withLock { $0[host] = load.conditions ?? [:] } }

    func takeReports() -> [String: [String: GuestCondition]] { reports.withLock { exchange(&$0, with: [:]) } }

    /// Reads the table only if something has changed.
    func affected() throws -> [Affected] {
        let (revision, now) = (database.revision, world.now)
        if let known = cache.withLock({ $0 }), known.revision == revision,
            database.isOnServer || abs(now - known.readAt) < Self.maxCacheAge
        {
            return known.servers
        }
        let select = """
            SELECT id, name, project_id, host, fault FROM server
            WHERE deleted_at IS NULL AND fault IS NOT NULL AND vm_state <> 'error' ORDER BY number
            """
        let servers: [Affected] = try database.read { try $0.rows(select) }.compactMap { row in
            guard let condition = row.text("fault").flatMap(GuestCondition.init(rawValue:)) else { return nil }
            return Affected(
                id: try row.value("id"), name: try row.value("name"), projectID: try row.value("project_id"),
                host: row.text("host") ?? "", condition: condition)
        }
        cache.withLock { $0 = (revision, now, servers) }
        return servers
    }

    var healthCheck: HealthCheck {
        HealthCheck("servers", every: .seconds(2)) { [self] outcome in
            let servers = try affected()
            outcome.findings = GuestCondition.allCases.compactMap { condition in
                Self.finding(of: condition, servers.filter { $0.condition == condition })
            }
        }
    }

    private static func finding(of condition: GuestCondition, _ servers: [Affected]) -> Finding? {
        guard !servers.isEmpty else { return nil }
        let (check, state, fix) = words(for: condition)
        func title(_ server: Affected) -> String { "\(server.name) (\(server.id)) on \(server.host)" }
        let subjects = servers.map { server in
            Finding.Subject(
                server.id.text, project: DatabaseProject.owner(of: server.projectID) ?? server.projectID,
                message: "Server \(server.name) (\(server.id)): \(condition.message)")
        }
        // Any member can cause these two, and `status --check` guards upgrades.
        let finding = [.panicked, .queued].contains(condition) ? Finding.note : Finding.problem
        return finding(check, "These servers \(state): \(Finding.list(servers.map(title))).", fix).about(
            subjects: subjects)
    }

    private static func words(for condition: GuestCondition) -> (check: String, state: String, fix: String) {
        switch condition {
        case .outOfSpace:
            (
                "server-out-of-space", "are paused, because the store has no room for their writes",
                "Free space or add a disk. They resume by themselves, and lose nothing."
            )
        case .panicked:
            (
                "server-panicked", "have had a kernel panic",
                "Read `openstack console log show SERVER`, then run `openstack server reboot --hard SERVER`."
            )
        case .crashed:
            (
                "server-crashed", "have lost their process, or are down after a reboot of their host",
                "The host starts them again. If it does not, its log has the reason."
            )
        case .queued:
            (
                "server-queued", "wait for their turn after a reboot of their host",
                "They start by themselves. `openstack server reboot --hard SERVER` starts one now."
            )
        case .unresponsive:
            (
                "server-unresponsive", "have a QEMU process that is stopped or hangs",
                "Fix the store's findings first, if any. Then run `openstack server reboot --hard SERVER`."
            )
        case .hypervisorUnavailable:
            (
                "server-hypervisor-unavailable", "may not be running, because libvirt does not respond",
                "Run `ringfort doctor` on their host."
            )
        case .hostUnreachable:
            (
                "server-host-unreachable", "may not be running, because their host does not respond",
                "Start the machine and its node, or repair its network. If it is lost, evacuate the servers."
            )
        }
    }
}

extension Server {
    /// It is kept in `fault`, which otherwise only a server in ERROR has. So whatever settles a server ends it.
    var condition: GuestCondition? { vmState == .error ? nil : fault.flatMap(GuestCondition.init(rawValue:)) }

    /// Whether its guest should be on, so that it can have a condition.
    var isMeantToRun: Bool {
        deletedAt == nil && [.active, .paused, .rescued, .resized].contains(vmState) && powerState != .shutDown
    }
}
