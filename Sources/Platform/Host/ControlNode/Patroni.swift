import Daemon
import Glibc
import JSON
import PlatformKit

/// This node's Patroni, which runs its PostgreSQL as the primary or as a standby.
struct Patroni: Sendable {
    /// Of its keys in etcd.
    static let keyPrefix = "/service/ringfort"
    private static let programs = "/usr/lib/postgresql"

    private let directory: ControlDirectory
    private let listen: String
    private(set) var process: EngineProcess

    init(_ directory: ControlDirectory, listen: String) {
        self.directory = directory
        self.listen = listen
        process = EngineProcess("patroni", marker: "\(directory.runPath)/patroni.yml", in: directory)
    }

    static func programs(of version: Int) -> String { "\(programs)/\(version)/bin" }

    /// The major versions of PostgreSQL whose server is installed, in ascending order.
    static var installedVersions: [Int] {
        let versions = ((try? DirectoryListing.names(in: programs)) ?? []).compactMap { Int($0) }
        return versions.filter { access("\(programs(of: $0))/postgres", X_OK) == 0 }.sorted()
    }

    /// The major version of this node's copy.
    var storedVersion: Int? {
        get throws { try directory.read("postgresql/data/PG_VERSION").flatMap { Int($0.filter(\.isNumber)) } }
    }

    /// - Parameter primaryVersion: what a node without a copy needs. Only the founder starts without it.
    mutating func run(as own: ControlMember, _ plan: ControlPlan, primaryVersion: Int?) throws {
        guard let version = try storedVersion ?? (plan.isFounder ? Self.installedVersions.last : primaryVersion) else {
            return
        }
        guard access(Self.programs(of: version) + "/postgres", X_OK) == 0 else {
            throw ControlError("the package postgresql-\(version) is not installed")
        }
        if plan.isFounder { try directory.write("create.sql", creation) }
        // JSON is YAML.
        let text = configuration(own, plan, programs: Self.programs(of: version)).text
        if try directory.write("patroni.yml", text, in: directory.runPath) { process.reload() }
        let command = directory.unprivileged(["patroni", "\(directory.runPath)/patroni.yml"])
        try process.ensure(command)
    }

    /// A primary hands over to its synchronous standby as it ends.
    mutating func stop(isWorthWaiting: () -> Bool = { true }) {
        process.stop(within: .seconds(15), isWorthWaiting: isWorthWaiting)
        // One that had to be killed has left its server running.
        let server = PostgreSQLProcesses(directory: directory)
        if server.postmaster != nil { server.kill() }
    }

    /// For a copy that may have changes which no other has. Only an operator deletes it.
    mutating func abandonData() throws {
        var (name, count) = ("abandoned", 1)
        while directory.exists("postgresql/\(name)") {
            count += 1
            name = "abandoned-\(count)"
        }
        try setDataAside(as: name)
    }

    /// Replaces what was set aside under that name before.
    mutating func setDataAside(as name: String = "replaced") throws {
        stop()
        guard directory.exists("postgresql/data") else { return }
        let folder = "\(directory.path)/postgresql"
        try ChildProcess.run(["rm", "-rf", "\(folder)/\(name)"], seconds: 60)
        guard rename("\(folder)/data", "\(folder)/\(name)") == 0 else {
            throw FileError(operation: "rename", path: "\(folder)/data", code: errno)
        }
    }

    private var creation: String {
        """
        CREATE ROLE ringfort LOGIN PASSWORD '\(directory.password(of: "ringfort"))';
        CREATE DATABASE cloud OWNER ringfort ENCODING 'UTF8' TEMPLATE template0;

        """
    }

    private func configuration(_ own: ControlMember, _ plan: ControlPlan, programs: String) -> JSONValue {
        let files = directory.enginePath
        let (identity, ca) = (JSONValue.string("\(files)/identity.pem"), JSONValue.string("\(files)/ca.pem"))
        func user(_ name: String) -> JSONValue {
            [
                "username": .string(name), "password": .string(directory.password(of: name)), "sslmode": "verify-ca",
                "sslrootcert": ca,
            ]
        }
        let api: JSONValue = [
            "listen": .string(authority(listen, own.patroniPort)),
            "connect_address": .string(authority(own.host, own.patroniPort)), "certfile": identity, "keyfile": identity,
            "authentication": ["username": "patroni", "password": .string(directory.password(of: "patroni"))],
        ]
        // Only this node's member: a dead one elsewhere would cost a timeout, just when the primary must hold its lease.
        // Through the v2 API, where renewing the leader key compares its value. With v3, Patroni 3.0 trusts its cache,
        // so a primary that returns from a partition takes the key from its successor, whose changes are then lost.
        let etcd: JSONValue = [
            "hosts": [.string(authority(own.host, own.etcdPort))], "use_proxies": true, "protocol": "https",
            "cacert": ca, "cert": identity, "key": identity,
        ]
        let parameters: JSONValue = [
            "ssl": "on", "ssl_cert_file": identity, "ssl_key_file": identity, "unix_socket_directories": "",
            "password_encryption": "scram-sha-256", "shared_buffers": "32MB", "jit": "off", "max_wal_size": "256MB",
            "max_slot_wal_keep_size": "1GB", "log_checkpoints": "off", "log_min_error_statement": "panic",
            "log_error_verbosity": "terse",
            // Commits wait for a standby that has died until the primary has noticed.
            "wal_sender_timeout": "5s", "wal_receiver_timeout": "5s", "wal_receiver_status_interval": "1s",
            "wal_retrieve_retry_interval": "1s",
        ]
        let server: JSONValue = [
            "listen": .string("\(listen):\(own.databasePort)"),
            "connect_address": .string(authority(own.host, own.databasePort)),
            "data_dir": .string("\(files)/postgresql/data"), "bin_dir": .string(programs),
            "pgpass": .string("\(files)/postgresql/pgpass"), "parameters": parameters,
            "authentication": ["superuser": user("postgres"), "replication": user("replicator")],
            "pg_hba": ["hostssl all all all scram-sha-256", "hostssl replication replicator all scram-sha-256"],
            "use_pg_rewind": true, "remove_data_directory_on_rewind_failure": true,
            "remove_data_directory_on_diverged_timelines": true, "basebackup": ["checkpoint": "fast"],
        ]
        let all: JSONValue = [
            "scope": "ringfort", "name": .string(own.engineName), "log": ["level": "WARNING"], "restapi": api,
            "ctl": ["cacert": ca], "etcd": etcd, "postgresql": server, "watchdog": ["mode": "off"],
            "tags": ["nosync": .bool(plan.handsOver)],
        ]
        // Without this section Patroni never creates an empty database, whatever etcd has lost.
        return plan.isFounder ? all.with([JSONMember("bootstrap", bootstrap(programs: programs))]) : all
    }

    private func bootstrap(programs: String) -> JSONValue {
        let shared: JSONValue = [
            "ttl": 16, "loop_wait": 2, "retry_timeout": 7, "master_start_timeout": 60, "synchronous_mode": true,
            // Only the synchronous standby is promoted, so its distance from the primary's last report means nothing.
            "maximum_lag_on_failover": .integer(1 << 40),
            "postgresql": ["use_slots": true, "parameters": ["max_connections": 1000, "wal_keep_size": "128MB"]],
        ]
        let file = "\(directory.enginePath)/create.sql".replacing("'", with: #"'"'"'"#)
        return [
            "dcs": shared, "initdb": [["encoding": "UTF8"], ["locale": "C"], "data-checksums"],
            "post_bootstrap": .string("\(programs)/psql -X -v ON_ERROR_STOP=1 -f '\(file)'"),
        ]
    }
}
