import Daemon
import Glibc

/// A daemon that the distribution's packages run, with the names that Debian gives to its units.
struct SystemUnit: Sendable {
    /// The unit that is enabled or disabled.
    private let installedUnit: String
    /// The unit that starts the daemon.
    private let startedUnit: String
    private let pidFile: String
    let logDirectory: String

    static let switchDirectory = "/run/openvswitch"
    static let controllerDirectory = "/run/ovn"
    static let openVSwitch = SystemUnit(
        installedUnit: "openvswitch-switch", startedUnit: "openvswitch-switch",
        pidFile: "\(switchDirectory)/ovs-vswitchd.pid", logDirectory: "/var/log/openvswitch")
    static let controller = SystemUnit(
        installedUnit: "ovn-host", startedUnit: "ovn-controller", pidFile: "\(controllerDirectory)/ovn-controller.pid",
        logDirectory: "/var/log/ovn")

    var process: pid_t? { Daemons.process(in: pidFile) }
    var startCommand: String { "systemctl start \(startedUnit)" }
    var restartCommand: String { "systemctl restart \(startedUnit)" }

    /// Whether systemd starts the daemon for this network namespace at boot.
    var isEnabled: Bool {
        Self.isUnderSystemd && (try? Command.run(line: "systemctl is-enabled \(installedUnit).service")) == "enabled"
    }

    /// Starts the daemon if it is enabled but not running. If systemd is already starting it, this waits for that.
    func startIfEnabled() throws {
        if process == nil, isEnabled { try Command.run(line: startCommand) }
    }

    static var isUnderSystemd: Bool {
        guard access("/run/systemd/system", F_OK) == 0,
            (try? AtomicFile.read("/proc/1/comm", limit: 64)) == Array("systemd\n".utf8)
        else { return false }
        var own = stat()
        var first = stat()
        // A sandbox may hide the first process's namespaces.
        guard stat("/proc/self/ns/net", &own) == 0, stat("/proc/1/ns/net", &first) == 0 else { return true }
        return own.st_ino == first.st_ino
    }
}
