import Daemon
import Glibc

/// The systemd service `ringfort`.
package struct SystemService {
    private static let unit = "ringfort.service"
    private static let mountsFile = "/etc/systemd/system/ringfort.service.d/devices.conf"

    /// The user that the unit runs as.
    package let user: String

    package init() throws {
        guard access("/run/systemd/system", F_OK) == 0 else {
            throw SetupError("`ringfort init` needs systemd. Without it, start a node with `ringfort up`")
        }
        try Self.control("daemon-reload")
        guard try Self.property("LoadState") == "loaded" else {
            throw SetupError("\(Self.unit) is not installed, or is masked. Install Ringfort's Debian package")
        }
        let user = try Self.property("User")
        self.user = user.isEmpty ? "root" : user
    }

    /// The node's process, if it is running or starting.
    func mainProcess() throws -> Int? { Int(try Self.property("MainPID")).flatMap { $0 > 0 ? $0 : nil } }

    /// The environment of the node's process; `nil` if it is not running.
    func environment() throws -> ServiceEnvironment? {
        guard let process = try mainProcess(),
            let bytes = try? AtomicFile.read("/proc/\(process)/environ", limit: 1 << 20)
        else { return nil }
        return ServiceEnvironment(bytes, unitVariables: try Self.property("Environment"))
    }

    func isEnabled() throws -> Bool { try Self.property("UnitFileState") == "enabled" }

    func setEnabled(_ isEnabled: Bool) throws { try Self.control(isEnabled ? "enable" : "disable", Self.unit) }

    /// Returns when the node accepts requests. If it ends before that, the error has the end of its log.
    func start(restarting: Bool) throws {
        let began = WallClock.system.seconds
        // systemd refuses a sixth start within ten seconds. This fails only for a unit that it has not loaded.
        _ = try? Self.control("reset-failed", Self.unit)
        do { try Self.control(restarting ? "restart" : "start", Self.unit) } catch {
            // Or systemd would keep trying.
            try? stop()
            let log = try? Tool.run([
                "journalctl", "--quiet", "--output=cat", "--lines=5", "--since=@\(began)", "_SYSTEMD_UNIT=\(Self.unit)",
            ])
            let reason = log.flatMap { $0.isEmpty ? nil : $0 } ?? "\(error)"
            throw SetupError("the service did not start:\n\(reason)")
        }
    }

    func stop() throws { try Self.control("stop", Self.unit) }

    /// Stops the service, also one that keeps failing to start. If it was running, it is started again afterwards.
    package func whileStopped(_ work: () throws -> Void) throws {
        let wasRunning = try mainProcess() != nil
        try stop()
        // The caller starts it with its new options, and reports why that fails.
        defer { if wasRunning { try? start(restarting: false) } }
        try work()
    }

    /// Makes the service wait for the disks of its devices and of its data directory.
    ///
    /// It starts without a device's disk from `/etc/fstab`, because the node knows that such a disk is missing. Any
    /// other is required: its empty mount point would pass for a new disk.
    func waitForMounts(ofDevices devices: [String], data: String?) throws {
        var required = [data].compactMap(\.self)
        var lines: [String] = []
        for device in devices {
            guard let mount = MountTable.configured.mountPoint(of: MountTable.resolved(device)) else {
                required.append(device)
                continue
            }
            lines.append("After=" + (try Tool.run(["systemd-escape", "--path", "--suffix=mount", mount])))
        }
        lines += required.map { "RequiresMountsFor=\"\($0.replacing("%", with: "%%"))\"" }
        if lines.isEmpty {
            unlink(Self.mountsFile)
        } else {
            mkdir("/etc/systemd/system/\(Self.unit).d", 0o755)
            let text = (["[Unit]"] + lines).map { $0 + "\n" }.joined()
            try AtomicFile.write(text.utf8, to: Self.mountsFile, mode: 0o644)
        }
        try Self.control("daemon-reload")
    }

    private static func property(_ name: String) throws -> String {
        try control("show", "--value", "--property=\(name)", unit)
    }

    @discardableResult
    private static func control(_ arguments: String...) throws -> String { try Tool.run(["systemctl"] + arguments) }
}
