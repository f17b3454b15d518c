import Hypervisor
import JSON
import PlatformKit
import TestWorld

/// The agents in the guests of database instances, as Documentation/formats/database-agent.md describes them.
final class ModelEngines: @unchecked Sendable {
    /// What an agent keeps on its data volume.
    struct Data {
        var isReplica = false
        /// The volume whose changes a replica applies.
        var primary: String?
        var position = 0
        var isBroken = false
        /// The label of its certificate, and the primary's address.
        var provision, endpoint: String?
        var archive: ModelArchive

        mutating func provide(_ arguments: JSONValue?) {
            provision = arguments?["label"]?.string
            endpoint = arguments?["address"]?.string
            archive.isEnabled = arguments?["archives"] == true
        }
    }

    private struct Agent {
        let boot: Int
        let silentUntil: Int64
        var busyUntil: Int64 = 0
        var isStopped = false
    }

    /// By volume. A clone is not prepared.
    var volumes: [String: Data] = [:]
    /// The volume of the instance with an address.
    var volumeAt: (String) throws -> String? = { _ in nil }
    /// The other volumes of a volume's replica set.
    var peers: (String) throws -> [String] = { _ in [] }
    /// For how long a boot, or a request that changes the state, takes.
    var delay: () -> Duration = { .milliseconds(100) }
    private var agents: [String: Agent] = [:]
    private var labels = 0
    private unowned let cloud: SimulatedCloud

    init(in cloud: SimulatedCloud) { self.cloud = cloud }

    /// Whether an engine runs on a volume, on a host that is up.
    func isRunning(on volume: String) -> Bool {
        guard volumes[volume]?.isBroken == false else { return false }
        return cloud.nodes.filter(\.isUp).contains { node in
            node.host.domains.contains { id, guest in
                guest.state == .running && guest.disks.contains { $0.volumeID == volume }
                    && !(agents[id]?.isStopped == true && agents[id]?.boot == node.host.boots[id])
            }
        }
    }

    func exchange(_ request: JSONValue, with server: String, at address: String) throws -> JSONValue {
        let silence = HypervisorError.unavailable("The guest is silent.")
        guard let host = cloud.nodes.first(where: { $0.name == address && $0.isUp })?.host,
            let guest = host.domains[server], guest.state == .running, !cloud.isUnlucky()
        else { throw silence }
        let boot = host.boots[server] ?? 0
        if agents[server]?.boot != boot { agents[server] = Agent(boot: boot, silentUntil: later) }
        guard var agent = agents[server], agent.silentUntil <= cloud.time.now else { throw silence }
        let disks = guest.disks.map(\.volumeID)
        let result = try serve(request.field("method"), request["arguments"] ?? [:], &agent, disks)
        agents[server] = agent
        guard !cloud.isUnlucky() else { throw silence }
        let code: JSONValue = Self.archiveMethods.contains(request.field("method")) ? "not_found" : "wrong_state"
        return result.map { ["result": $0] } ?? ["error": ["code": code, "message": "Not now."]]
    }

    private static let archiveMethods = ["read_archive", "drop_archive", "get_recovery", "write_recovery"]

    private func newLabel() -> String {
        labels += 1
        return "label\(labels)"
    }

    private var later: Int64 { cloud.time.now + delay().microseconds }

    /// `nil` in the wrong state.
    private func serve(_ method: String, _ arguments: JSONValue, _ agent: inout Agent, _ disks: [String]) throws
        -> JSONValue?
    {
        let volume = disks.first { volumes[$0] != nil }
        if method == "status" { return status(of: agent, volume) }
        if Self.archiveMethods.contains(method) {
            guard let volume, !agent.isStopped else { return nil }
            return volumes[volume]?.archive.serve(method, arguments)
        }
        guard agent.busyUntil <= cloud.time.now else { return nil }
        switch method {
        case "prepare":
            let id = arguments.field("volume_id")
            guard disks.contains(id) else { return nil }
            let primary = try arguments["primary"]?.string.flatMap(volumeAt)
            let archive = ModelArchive(label: newLabel(), recovering: arguments["recovery"]?["first"]?.integer)
            var data = Data(isReplica: arguments.field("source") == "replica", primary: primary, archive: archive)
            data.provide(arguments["provision"])
            volumes[id] = volumes[id] ?? data
        case "provision":
            guard let volume, !agent.isStopped else { return nil }
            volumes[volume]?.provide(arguments)
            return [:]
        case "start", "restart", "stop": agent.isStopped = method == "stop"
        case "configure", "quiesce", "resume", "create_databases", "create_users": return [:]
        default:
            guard let volume, !agent.isStopped, volumes[volume]?.isBroken == false else { return nil }
            if method == "has_reached" { return hasReached(arguments["position"]?.integer ?? 0, volume) }
            try changeRole(method, of: volume, arguments)
        }
        agent.busyUntil = later
        return [:]
    }

    private func status(of agent: Agent, _ volume: String?) -> JSONValue {
        if agent.busyUntil > cloud.time.now { return ["state": "busy"] }
        if agent.isStopped { return ["state": "stopped"] }
        guard let volume, var data = volumes[volume] else { return ["state": "waiting"] }
        if data.isBroken { return ["state": "failed", "message": "broken"] }
        if data.archive.wanted != nil { return ["state": "busy"] }
        if !data.archive.hasReplayedWithoutGap { cloud.violations.append("a restore has replayed a broken log") }
        let archive = data.archive.status(isWritable: !data.isReplica, at: Int(cloud.time.now / 1000))
        // Clients keep writing.
        if !data.isReplica { data.position += 1 }
        volumes[volume] = data
        return [
            "state": "running", "role": data.isReplica ? "replica" : "primary",
            "replication": ["connected": .bool(data.primary != nil), "position": .integer(data.position)],
            "provision": JSONValue(data.provision), "archive": archive,
        ]
    }

    /// A replica lags until it is asked.
    private func hasReached(_ position: Int, _ volume: String) -> JSONValue {
        let own = volumes[volume]?.position ?? 0
        let source = volumes[volume]?.primary.flatMap { volumes[$0] }
        if let source, !source.isBroken { volumes[volume]?.position = max(own, source.position) }
        return ["reached": .bool(own >= position)]
    }

    private func changeRole(_ method: String, of volume: String, _ arguments: JSONValue) throws {
        if method == "promote", let data = volumes[volume], data.isReplica {
            let label = newLabel()
            volumes[volume]?.archive.label = label
            for peer in try peers(volume) {
                guard let other = volumes[peer], !other.isBroken else { continue }
                if !other.isReplica, isRunning(on: peer) { cloud.violations.append("a replica set has two primaries") }
                if peer == data.primary, other.position > data.position {
                    cloud.violations.append("a promotion has lost transactions")
                }
            }
        }
        volumes[volume]?.isReplica = method != "promote"
        volumes[volume]?.primary = try arguments["primary"]?.string.flatMap(volumeAt)
    }
}
