import PlatformKit
import Logging
import Daemon
import Glibc
import Synchronization

/// The Open vSwitch and OVN processes of a node. They outlive it, so that packets flow while it restarts.
///
/// A host has one ovs-vswitchd and one ovn-controller. The system's take precedence: once one is enabled or has been seen
/// running, the node ends its own and starts no other, also while the system's restarts. Databases and logs are in the
/// data directory, and sockets under `/run`, where their paths are short and a reboot removes them.
final class Daemons: Sendable {
    let directory: String
    let runDirectory: String
    /// Neither ever goes back to false.
    private let hasSystemSwitch: Atomic<Bool>
    private let hasSystemController: Atomic<Bool>

    static let centralNames = ["northd", "ovnnb", "ovnsb"]
    static let hostNames = ["ovn-controller", "ovs-vswitchd", "ovsdb-server"]
    /// A log beyond this size replaces the previous one.
    private static let maxLogBytes = 16 << 20

    init(directory: String, nodeID: String) {
        self.directory = directory
        runDirectory = "/run/ringfort-ovn/\(nodeID.prefix(12))"
        hasSystemSwitch = Atomic(SystemUnit.openVSwitch.process != nil || SystemUnit.openVSwitch.isEnabled)
        hasSystemController = Atomic(SystemUnit.controller.process != nil || SystemUnit.controller.isEnabled)
    }

    /// Set while ovn-northd is left to a host with an older OVN; see `OVNSchemas`.
    let waitsForUpgrade = Atomic(false)

    var usesSystemSwitch: Bool { hasSystemSwitch.load(ordering: .relaxed) }
    /// The system's controller works only with the system's switch.
    private var usesSystemController: Bool { usesSystemSwitch && hasSystemController.load(ordering: .relaxed) }

    var switchDatabase: String { "unix:\(switchDirectory)/db.sock" }
    var northbound: String { "unix:\(runDirectory)/ovnnb.sock" }
    var southbound: String { "unix:\(runDirectory)/ovnsb.sock" }
    /// Whether the node has had an Open vSwitch of its own since the last cleaning or handover.
    var hasOwnSwitchDatabase: Bool { access(ownSwitchFile, F_OK) == 0 }
    private var ownSwitchFile: String { "\(directory)/ovsdb-server.db" }
    private var switchDirectory: String { usesSystemSwitch ? SystemUnit.switchDirectory : runDirectory }

    /// The processes of the Open vSwitch in use. They differ after any restart.
    var switchProcesses: [pid_t] {
        ["ovsdb-server", "ovs-vswitchd"].compactMap { Self.process(in: "\(switchDirectory)/\($0).pid") }
    }

    var isSwitchRunning: Bool { Self.process(in: "\(switchDirectory)/ovs-vswitchd.pid") != nil }

    /// The system's daemons that the node relies on and that are not running.
    var warnings: [HostWarning] {
        let units = [
            (usesSystemSwitch, SystemUnit.openVSwitch, "The system's Open vSwitch is not running"),
            (usesSystemController, SystemUnit.controller, "The system's ovn-controller is not running"),
        ]
        return units.compactMap { isUsed, unit, problem in
            isUsed && unit.process == nil ? HostWarning(problem: problem, fix: unit.startCommand) : nil
        }
    }

    func isRunning(_ name: String) -> Bool { Self.process(in: "\(runDirectory)/\(name).pid") != nil }

    func makeRunDirectory() { for path in ["/run/ringfort-ovn", runDirectory] { mkdir(path, 0o700) } }

    /// Starts what is not running of the node's own Open vSwitch, or ends it in favor of the system's.
    func ensureSwitch() throws {
        if SystemUnit.openVSwitch.process != nil { hasSystemSwitch.store(true, ordering: .relaxed) }
        guard usesSystemSwitch else {
            try ensure("ovs-vswitchd", ["ovs-vswitchd", try ensureOwnSwitchDatabase()])
            return
        }
        guard isSwitchRunning else {
            throw HostNetworkError(
                "the system's Open vSwitch is not running. Start it with: \(SystemUnit.openVSwitch.startCommand)")
        }
        if hasOwnSwitchDatabase { try stop(["ovn-controller", "ovs-vswitchd"]) }
    }

    /// Serves the database of the node's own Open vSwitch, and returns its address.
    func ensureOwnSwitchDatabase() throws -> String {
        let address = "unix:\(runDirectory)/db.sock"
        let isNew = try ensureDatabase(
            "ovsdb-server", schema: "/usr/share/openvswitch/vswitch.ovsschema", ["--remote=p\(address)"])
        if isNew { try Command.run(["ovs-vsctl", "--db=\(address)", "--no-wait", "init"]) }
        return address
    }

    func removeOwnSwitchDatabase() throws {
        try stop(["ovsdb-server"])
        unlink(ownSwitchFile)
    }

    /// `certificates` is a directory with `ca.pem`, `cert.pem` and `key.pem`.
    func ensureController(certificates: String) throws {
        if SystemUnit.controller.process != nil { hasSystemController.store(true, ordering: .relaxed) }
        guard !usesSystemController else { return try stop(["ovn-controller"]) }
        try ensure("ovn-controller", ["ovn-controller", switchDatabase] + Self.tlsOptions(certificates))
    }

    /// Starts OVN's databases and ovn-northd. Other hosts reach only the southbound one, at `listen`, with a certificate.
    func ensureCentral(listen: String?, certificates: String) throws {
        try ensureDatabase("ovnnb", schema: "/usr/share/ovn/ovn-nb.ovsschema", ["--remote=p\(northbound)"])
        let remote = listen.map {
            ["--remote=pssl:\(NetworkAgent.southboundPort):\($0)"] + Self.tlsOptions(certificates)
        }
        try ensureDatabase(
            "ovnsb", schema: "/usr/share/ovn/ovn-sb.ovsschema", ["--remote=p\(southbound)"] + (remote ?? []))
        try ensure("northd", ["ovn-northd", "--ovnnb-db=\(northbound)", "--ovnsb-db=\(southbound)"])
    }

    /// Ends processes and waits for them.
    func stop(_ names: [String]) throws {
        for name in names {
            let path = "\(runDirectory)/\(name).pid"
            for attempt in 0..<1500 {
                guard let id = Self.process(in: path) else { break }
                if attempt == 0 || attempt == 1000 { kill(id, attempt == 0 ? SIGTERM : SIGKILL) }
                usleep(10_000)
            }
            guard !isRunning(name) else { throw HostNetworkError("\(name) does not end") }
        }
    }

    func rotateLogs() {
        for name in Self.centralNames + Self.hostNames {
            var status = stat()
            let log = "\(directory)/\(name).log"
            guard stat(log, &status) == 0, status.st_size > Self.maxLogBytes,
                let id = Self.process(in: "\(runDirectory)/\(name).pid")
            else { continue }
            rename(log, log + ".1")
            _ = try? Command.run(["ovs-appctl", "--timeout=5", "-t", controlSocket(of: name, id), "vlog/reopen"])
        }
    }

    private func controlSocket(of name: String, _ id: pid_t) -> String {
        "\(runDirectory)/\(name)\(name == "ovn-controller" ? ".\(id)" : "").ctl"
    }

    /// The process and the control socket of the daemon in use.
    private func watched(_ name: String) -> (id: pid_t, socket: String)? {
        if let id = Self.process(in: "\(runDirectory)/\(name).pid") { return (id, controlSocket(of: name, id)) }
        let isController = name == "ovn-controller"
        let base = "\(isController ? SystemUnit.controllerDirectory : SystemUnit.switchDirectory)/\(name)"
        // Without systemd, nothing would start the system's again.
        guard Self.hostNames.contains(name), isController ? usesSystemController : usesSystemSwitch,
            SystemUnit.isUnderSystemd, let id = Self.process(in: "\(base).pid"), access("\(base).\(id).ctl", F_OK) == 0
        else { return nil }
        return (id, "\(base).\(id).ctl")
    }

    /// Kills the daemons that hang. The agent or systemd then starts them again.
    func watchdog(logger: Logger) -> Chore {
        let watches = Mutex<[String: HangWatch]>([:])
        return Chore("network-watchdog", everySeconds: 3) { [self] _ in
            // The start of ovs-vswitchd waits for its database, and would keep the agent from restarting that.
            var isDatabaseSilent = false
            for name in Self.centralNames + Self.hostNames.reversed() {
                let daemon = watched(name)
                let (id, responds) = (daemon?.id, daemon.map { Self.responds(at: $0.socket) } ?? false)
                let isHung = watches.withLock { $0[name, default: HangWatch()].isHung(id, responds: responds) }
                if name == "ovsdb-server" { isDatabaseSilent = id != nil && !responds && !isHung }
                guard isHung, !isDatabaseSilent, let id else { continue }
                DaemonRestarts.note(name, logger: logger)
                kill(id, SIGKILL)
            }
        }
    }

    /// As `ovs-appctl version`, without a process.
    private static func responds(at path: String) -> Bool {
        guard let socket = try? Descriptor(connectedTo: path, timeoutSeconds: 2) else { return false }
        var response = [UInt8](repeating: 0, count: 1024)
        return socket.sendAtOnce(Array(#"{"method":"version","params":[],"id":0}"#.utf8))
            && read(socket.number, &response, response.count) > 0
    }

    static func tlsOptions(_ directory: String) -> [String] {
        ["--private-key=\(directory)/key.pem", "--certificate=\(directory)/cert.pem", "--ca-cert=\(directory)/ca.pem"]
    }

    @discardableResult
    private func ensureDatabase(_ name: String, schema: String, _ options: [String]) throws -> Bool {
        let file = "\(directory)/\(name).db"
        do {
            if !isRunning(name) {
                if access(file, F_OK) != 0 {
                    try Command.run(["ovsdb-tool", "create", file, schema])
                } else if try Command.run(["ovsdb-tool", "needs-conversion", file, schema]).hasSuffix("yes") {
                    try Command.run(["ovsdb-tool", "convert", file, schema])
                }
            }
            return try ensure(name, ["ovsdb-server", file] + options)
        } catch let error where DamagedDatabase.isReported(by: error) {
            throw try DamagedDatabase.setAside([file], because: error)
        }
    }

    /// Starts a process, or restarts it if it runs with other arguments. Returns whether it did.
    @discardableResult
    func ensure(_ name: String, _ command: [String]) throws -> Bool {
        let (base, wanted) = ("\(runDirectory)/\(name)", Array(command.joined(separator: "\n").utf8))
        if isRunning(name), try AtomicFile.read("\(base).arguments", limit: 1 << 16) == wanted { return false }
        try stop([name])
        makeRunDirectory()
        // ovn-controller has no option for its control socket.
        let control = name == "ovn-controller" ? [] : ["--unixctl=\(base).ctl"]
        try Command.run(
            command + control + [
                "--pidfile=\(base).pid", "--log-file=\(directory)/\(name).log", "-vconsole:err", "-vsyslog:off",
                "--detach",
            ],
            environment: [
                "OVS_RUNDIR=\(switchDirectory)", "OVN_RUNDIR=\(runDirectory)", "OVS_SYSCONFDIR=\(directory)",
                "OVN_SYSCONFDIR=\(directory)",
            ])
        try AtomicFile.write(wanted, to: "\(base).arguments")
        return true
    }

    /// These daemons lock their pid file, so a reused process id is never mistaken for one.
    static func process(in pidFile: String) -> pid_t? {
        let file = open(pidFile, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var lock = flock()
        lock.l_type = Int16(F_WRLCK)
        return fcntl(file, F_GETLK, &lock) == 0 && lock.l_type != Int16(F_UNLCK) && lock.l_pid > 0 ? lock.l_pid : nil
    }
}
