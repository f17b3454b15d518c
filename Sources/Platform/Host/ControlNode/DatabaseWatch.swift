import Encoding
import HTTPClient
import JSON
import PlatformKit

/// Follows the state of the database through Patroni's API, and makes the few changes that Patroni leaves to an operator.
struct DatabaseWatch: Sendable {
    /// What the control nodes say.
    struct Status: Sendable {
        var primary: ControlMember?
        /// Those that receive the primary's log, and the one of them that commits wait for.
        var standbys: [ControlMember] = []
        var synchronous: ControlMember?
        /// Known only while there is no primary.
        var unresponsive: [ControlMember] = []
        /// The primary's major version of PostgreSQL.
        var version: Int?
    }

    /// What commits wait for.
    enum Replication {
        /// Nothing. Patroni ends a wait for standbys that are gone for good only when the mode is switched off.
        case alone
        /// A standby if there is one.
        case synchronous
        /// A standby in any case, so no acknowledged change is ever on one machine only.
        case strict

        /// `nil` leaves it as it is. `voters` is the number of etcd's.
        static func wanted(members: Int, voters: Int, hasStandby: Bool) -> Replication? {
            guard voters != 1 else { return members < ControlPlan.fullSize ? .alone : .synchronous }
            return hasStandby ? .strict : nil
        }
    }

    /// A running standby that the primary has not fed for so long needs log that is gone.
    private static let staleTime = Duration.seconds(120)

    private let client: HTTPClient
    private let password: String
    private(set) var status = Status()
    /// What this node has last told Patroni.
    private var replication: Replication?
    private var staleSince: ContinuousClock.Instant?
    /// The `staleSince` for which the server has been restarted.
    private var killedAt: ContinuousClock.Instant?
    private let server: PostgreSQLProcesses

    init(_ directory: ControlDirectory) {
        server = PostgreSQLProcesses(directory: directory)
        client = HTTPClient(HTTPClientConfiguration(caFile: directory.authorityFile, proxies: .direct))
        password = directory.password(of: "patroni")
    }

    /// - Parameter keys: `nil` if this node cannot read them. Otherwise only the holder of the leader key is the primary.
    mutating func refresh(_ members: [ControlMember], keys: DatabaseKeys?) {
        var found = Status()
        let last = status.primary
        let asked = keys.map { keys in members.filter { $0.engineName == keys.leader } } ?? members
        for member in asked.filter({ $0 == last }) + asked.filter({ $0 != last }) {
            guard let report = try? send("GET", "/patroni", to: member) else {
                if keys == nil, !member.runsOnlyEtcd { found.unresponsive.append(member) }
                continue
            }
            guard ["master", "primary"].contains(report["role"]?.string), report["state"] == "running" else { continue }
            found = Status(primary: member, version: report["server_version"]?.integer.map { $0 / 10_000 })
            for link in report["replication"]?.array ?? [] where link["state"] == "streaming" {
                guard let standby = members.first(where: { $0.engineName == link["application_name"]?.string }) else {
                    continue
                }
                found.standbys.append(standby)
                if link["sync_state"] == "sync" { found.synchronous = standby }
            }
            break
        }
        status = found
    }

    /// For a node that runs Patroni. `voters` is the number of etcd's.
    mutating func tend(as own: ControlMember, _ plan: ControlPlan, voters: Int, keys: DatabaseKeys) throws {
        guard status.primary == own else { return replication = nil }
        let wanted = Replication.wanted(
            members: plan.members.count, voters: voters, hasStandby: !status.standbys.isEmpty)
        if let wanted, wanted != replication {
            let change: JSONValue = [
                "synchronous_mode": .bool(wanted != .alone), "synchronous_mode_strict": .bool(wanted == .strict),
            ]
            try send("PATCH", "/config", change, to: own)
            replication = wanted
        }
        if keys.lifetime != FailoverRules.keyLifetime {
            try send("PATCH", "/config", ["ttl": .integer(FailoverRules.keyLifetime)], to: own)
        }
        // Patroni hands over only to the synchronous standby, and the others give that role up for the wanted one.
        if plan.handsOver, let next = status.synchronous, keys.sync.standbys == [next.engineName],
            keys.entries[DatabaseKeys.Name.wanted]?.value ?? next.engineName == next.engineName
        {
            try send(
                "POST", "/switchover", ["leader": .string(own.engineName), "candidate": .string(next.engineName)],
                to: own)
        }
    }

    /// When a standby has last applied a change, in Patroni's words.
    func lastChange(on member: ControlMember) -> String? {
        try? send("GET", "/patroni", to: member)["xlog"]?["replayed_timestamp"]?.string
    }

    /// Whether this standby cannot follow a primary that it reaches. Before that, its server is restarted.
    mutating func needsNewCopy(_ own: ControlMember) -> Bool {
        guard let primary = status.primary, primary != own, !status.standbys.contains(own),
            let state = try? send("GET", "/patroni", to: own)["state"]?.string,
            ["running", "starting", "start failed"].contains(state),
            primary.isDatabaseReachable
        else {
            staleSince = nil
            return false
        }
        let since = staleSince ?? .now
        staleSince = since
        // One of its processes may hang.
        if since.duration(to: .now) > (state == "running" ? .seconds(20) : Self.staleTime / 2), killedAt != since {
            killedAt = since
            server.kill()
        }
        guard since.duration(to: .now) > Self.staleTime else { return false }
        staleSince = nil
        return true
    }

    @discardableResult
    private func send(_ method: String, _ path: String, _ body: JSONValue? = nil, to member: ControlMember) throws
        -> JSONValue
    {
        let login = "Basic " + String(decoding: ByteText.base64(Array("patroni:\(password)".utf8)), as: UTF8.self)
        let headers = body == nil ? [] : [(name: "Authorization", value: login), ("Content-Type", "application/json")]
        var request = try HTTPClientRequest(method, url: member.patroniURL + path, headers: headers)
        request.connectTimeout = .seconds(2)
        request.idleTimeout = .seconds(body == nil ? 3 : 30)
        let response = try client.send(request, body: body.map { .bytes($0.encoded) } ?? .none)
        guard body == nil || response.isSuccess else {
            throw ControlError(
                "Patroni has refused \(path): \(String(decoding: response.body.prefix(300), as: UTF8.self))")
        }
        return (try? JSONValue(parsing: response.body)) ?? .null
    }
}
