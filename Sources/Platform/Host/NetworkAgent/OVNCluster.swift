import Addressing
import Daemon
import Glibc
import HostNetwork
import PlatformKit

/// This host's servers in the Raft clusters of OVN's two databases.
///
/// A new server reports its ID before it starts, so the leader can remove every server that the plan does not list.
struct OVNCluster: Sendable {
    struct Database: Sendable {
        let process, name, schema: String
        let clientPort, raftPort: Int

        var schemaFile: String { "/usr/share/ovn/\(schema).ovsschema" }
    }

    /// What `cluster/status` prints.
    struct Status {
        let isMember, isJoining, hasFailed, isLeader: Bool
        /// The first four digits of each server's ID.
        let servers: [String]

        init(_ text: String) {
            let lines = text.split(separator: "\n")
            isMember = lines.contains("Status: cluster member")
            isJoining = lines.contains("Status: joining cluster")
            hasFailed = lines.contains("Status: failed") || lines.contains("Status: left cluster")
            isLeader = lines.contains("Role: leader")
            servers = lines.drop { $0 != "Servers:" }.dropFirst().compactMap { $0.split(separator: " ").first }
                .map(String.init)
        }
    }

    static let databases = [
        Database(process: "ovnnb", name: "OVN_Northbound", schema: "ovn-nb", clientPort: 6641, raftPort: 6643),
        Database(process: "ovnsb", name: "OVN_Southbound", schema: "ovn-sb", clientPort: 6642, raftPort: 6644),
    ]
    /// In milliseconds. OVSDB's default of one second holds elections whenever a host is busy.
    private static let electionTimer = 2000
    /// In seconds, between two looks at the clusters' members.
    private static let checkInterval: Int64 = 10
    /// In seconds, until a join is started again. It doubles each time, so that a large database can arrive too.
    private static let joinTimeouts: ClosedRange<Int64> = 30...480

    private let daemons: Daemons
    private let node: String
    private let address: IPAddress
    /// For `HostReport.ovnServers`.
    private(set) var servers = ""
    /// Whether both servers have been members since the node started.
    private(set) var hasJoined = false
    private var checkedAt: Int64 = 0
    /// When the current attempt to join was first seen, and how long it may take.
    private var joining: (since: Int64, timeout: Int64)?
    private var schemas: OVNSchemas
    /// Whether its files are from a time when the host had another address.
    private var hasMoved = false
    /// The servers that the last check found in a cluster but not in the plan.
    private var strangers: Set<String> = []
    private var logs: [String: LogFollower] = [:]

    init(_ daemons: Daemons, node: String, address: IPAddress) throws {
        self.daemons = daemons
        self.node = node
        self.address = address
        schemas = OVNSchemas(daemons)
        do { try readServers() } catch { throw try abandonServers(ifDamaged: error) }
    }

    /// Where clients reach one of the databases.
    static func addresses(of members: [HostPlan.OVNMember], port: Int) -> [String] {
        members.compactMap { IPAddress($0.address) }.map { "ssl:\($0.with(port: port))" }
    }

    /// Creates or joins the clusters, and keeps their servers and ovn-northd running.
    ///
    /// - Parameter isFresh: whether the plan has just been read. An older one removes nobody.
    mutating func run(_ members: [HostPlan.OVNMember], isFresh: Bool, certificates: String, now: Int64) throws {
        let others = members.filter { $0.node != node && !$0.servers.isEmpty }
        if servers.isEmpty || hasMoved {
            guard isFresh, mayCreateServers(members, others, certificates: certificates) else { return }
            try daemons.stop(Daemons.centralNames)
            for database in Self.databases { try others.isEmpty ? found(database) : join(database, others) }
            try readServers()
        }
        guard others.isEmpty || members.contains(where: { $0.node == node && $0.servers == servers }) else { return }
        let tls = Daemons.tlsOptions(certificates)
        let listen = address.version == 6 ? "[\(address)]" : "\(address)"
        for database in Self.databases {
            let remotes = [
                "punix:\(daemons.runDirectory)/\(database.process).sock", "pssl:\(database.clientPort):\(listen)",
            ]
            let command = ["ovsdb-server", file(database)] + remotes.map { "--remote=\($0)" } + tls
            do { try daemons.ensure(database.process, command) } catch { throw try abandonServers(ifDamaged: error) }
        }
        let lists = Self.databases.map {
            Self.addresses(of: members, port: $0.clientPort).sorted().joined(separator: ",")
        }
        let mayStart = Result { try schemas.prepare(now: now) }
        if (try? mayStart.get()) == true {
            try daemons.ensure("northd", ["ovn-northd", "--ovnnb-db=\(lists[0])", "--ovnsb-db=\(lists[1])"] + tls)
        }
        guard isFresh, !hasJoined || abs(now - checkedAt) >= Self.checkInterval else { return }
        let wasMember = hasJoined
        try check(members, isAlone: others.isEmpty, now: now)
        if wasMember { _ = try mayStart.get() }
    }

    /// Deletes this host's servers, if it has any.
    mutating func leave() throws {
        try daemons.stop(Daemons.centralNames)
        guard !servers.isEmpty else { return }
        for database in Self.databases { unlink(file(database)) }
        servers = ""
        hasJoined = false
    }

    /// A server with a damaged log may have forgotten what it acknowledged, so it comes back only under a new ID.
    private mutating func abandonServers(ifDamaged error: any Error) throws -> any Error {
        guard DamagedDatabase.isReported(by: error) else { return error }
        try daemons.stop(Daemons.centralNames)
        let report = try DamagedDatabase.setAside(Self.databases.map(file), because: error)
        (servers, hasJoined, hasMoved) = ("", false, false)
        return report
    }

    /// Several hosts may have damaged logs at once. They report no servers until the others have a majority, so that a
    /// last sound member sees that it is alone and founds the clusters again. If none is left, the first host does.
    private func mayCreateServers(
        _ members: [HostPlan.OVNMember], _ others: [HostPlan.OVNMember], certificates: String
    ) -> Bool {
        guard !hasMoved, DamagedDatabase.wasSetAside(file(Self.databases[0])) else { return true }
        guard !others.isEmpty else { return members.map(\.node).min() == node }
        let tls = Daemons.tlsOptions(certificates)
        // `ovsdb-client --leader-only` would also accept a server that has no majority.
        let query = """
            ["_Server", {"op": "select", "table": "Database", "columns": ["name"],
            "where": [["model", "==", "clustered"], ["connected", "==", true]]}]
            """
        return Self.databases.allSatisfy { database in
            Self.addresses(of: others, port: database.clientPort).contains { remote in
                let command = ["ovsdb-client", "--timeout=3", "query", remote, query] + tls
                return (try? Command.run(command))?.contains(database.name) == true
            }
        }
    }

    private mutating func check(_ members: [HostPlan.OVNMember], isAlone: Bool, now: Int64) throws {
        try repairFailedAppends()
        let statuses = try Self.databases.map(statusOrStop)
        hasJoined = hasJoined || statuses.allSatisfy(\.isMember)
        try restartStuckJoins(zip(Self.databases, statuses).filter(\.1.isJoining).map(\.0.process), now: now)
        guard abs(now - checkedAt) >= Self.checkInterval else { return }
        checkedAt = now
        let planned = members.flatMap { $0.servers.split(separator: ",") } + servers.split(separator: ",")
        let known = strangers
        strangers = Set(statuses.flatMap(\.servers).filter { id in !planned.contains { $0.hasPrefix(id) } })
        for (database, status) in zip(Self.databases, statuses) {
            let confirmed = status.servers.filter(known.intersection(strangers).contains)
            if isAlone, !confirmed.isEmpty {
                // The others are gone for good, and without them there is no majority to remove them.
                try daemons.stop(Daemons.centralNames)
                try found(database)
                try readServers()
            } else if status.isLeader {
                for id in confirmed { try control(database, "cluster/kick", database.name, id) }
            }
        }
    }

    /// A server whose write has failed, or that has left its cluster, runs on without its database. Its next start opens
    /// the file again, or refuses it as damaged. It still has a status only if it failed on a client's transaction.
    private func statusOrStop(_ database: Database) throws -> Status {
        do {
            let status = Status(try control(database, "cluster/status", database.name))
            if !status.hasFailed { return status }
        } catch let error where "\(error)".contains("unknown cluster") {}
        DaemonRestarts.note(database.process, logger: nil)
        try daemons.stop([database.process])
        throw HostNetworkError(
            "the server of \(database.name) has given up its database, as on a full disk, and is started again")
    }

    /// A follower that could not append an entry keeps it in memory, and logs this error instead of replying. Its status
    /// stays normal. If it appends a later entry, its file has a gap and a restart would refuse it, so the file is first
    /// rewritten from memory.
    private mutating func repairFailedAppends() throws {
        for database in Self.databases {
            let path = "\(daemons.directory)/\(database.process).log"
            guard logs[path, default: LogFollower()].newText(in: path).contains("is past last synced index") else {
                continue
            }
            if (try? control(database, "ovsdb-server/compact", database.name)) != nil {
                _ = logs[path]?.newText(in: path)
                throw HostNetworkError(
                    "the server of \(database.name) has failed to write an entry, and has rewritten its file")
            }
            DaemonRestarts.note(database.process, logger: nil)
            try daemons.stop([database.process])
            logs[path] = nil
            throw HostNetworkError(
                "the server of \(database.name) has failed to write an entry, as on a full disk, and is started again")
        }
    }

    /// A server that could not save the leader's snapshot, as on a full disk, is not sent another until it reconnects.
    private mutating func restartStuckJoins(_ processes: [String], now: Int64) throws {
        guard !processes.isEmpty else { return joining = nil }
        let attempt = joining ?? (since: now, timeout: Self.joinTimeouts.lowerBound)
        joining = attempt
        guard abs(now - attempt.since) >= attempt.timeout else { return }
        joining = (now, min(2 * attempt.timeout, Self.joinTimeouts.upperBound))
        try daemons.stop(processes)
        throw HostNetworkError("joining OVN's cluster has timed out, and is started again")
    }

    /// Makes a cluster of one from the data that this host has, so that no tunnel key changes under running guests.
    private func found(_ database: Database) throws {
        let path = file(database)
        var source = access(path, F_OK) == 0 ? path : database.schemaFile
        let (copy, draft) = (path + ".standalone", path + ".new")
        defer { unlink(copy) }
        for leftover in [copy, draft] { unlink(leftover) }
        if isClustered(database) {
            try Command.run(["ovsdb-tool", "cluster-to-standalone", copy, path])
            source = copy
        }
        let timer = "--election-timer=\(Self.electionTimer)"
        try Command.run(["ovsdb-tool", timer, "create-cluster", draft, source, raftAddress(database)])
        try replace(path, with: draft)
    }

    private func join(_ database: Database, _ others: [HostPlan.OVNMember]) throws {
        let draft = file(database) + ".new"
        unlink(draft)
        try Command.run(
            ["ovsdb-tool", "join-cluster", draft, database.name, raftAddress(database)]
                + Self.addresses(of: others, port: database.raftPort))
        // The join may never succeed, if the others have moved too.
        if hasMoved { try Command.run(["cp", "--backup=numbered", file(database), file(database) + ".moved"]) }
        try replace(file(database), with: draft)
    }

    private func replace(_ path: String, with draft: String) throws {
        guard rename(draft, path) == 0 else { throw FileError(operation: "rename", path: path, code: errno) }
        try AtomicFile.syncDirectory(daemons.directory)
    }

    private mutating func readServers() throws {
        guard Self.databases.allSatisfy(isClustered) else { return servers = "" }
        servers = try Self.databases.map { try Command.run(["ovsdb-tool", "db-sid", file($0)]) }.joined(separator: ",")
        hasMoved = try Self.databases.contains {
            try Command.run(["ovsdb-tool", "db-local-address", file($0)]) != raftAddress($0)
        }
    }

    /// By the magic word of its first record (ovsdb(5)), so that a tool that fails cannot make it look standalone.
    private func isClustered(_ database: Database) -> Bool {
        let descriptor = open(file(database), O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        let magic = Array("OVSDB CLUSTER".utf8)
        var start = magic.map { _ in UInt8(0) }
        return read(descriptor, &start, start.count) == magic.count && start == magic
    }

    @discardableResult
    private func control(_ database: Database, _ words: String...) throws -> String {
        try Command.run(["ovs-appctl", "--timeout=5", "-t", "\(daemons.runDirectory)/\(database.process).ctl"] + words)
    }

    private func file(_ database: Database) -> String { "\(daemons.directory)/\(database.process).db" }
    private func raftAddress(_ database: Database) -> String { "ssl:\(address.with(port: database.raftPort))" }
}
