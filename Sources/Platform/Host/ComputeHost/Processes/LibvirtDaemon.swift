import Daemon
import Glibc
import Hypervisor
import Libvirt
import PlatformKit

/// The libvirt that a host uses: the system's, a private one, or the test driver.
///
/// A private one runs in a mount namespace where libvirt's directories are those under `directory`. So on every kind
/// of host, libvirt finds the guests' files at `guestsInXML`, and a guest's XML is valid on all of them.
struct LibvirtDaemon: Sendable {
    enum Kind: String { case system, own = "private", test }

    let kind: Kind
    private let directory: String
    private let sockets: SocketDirectory
    private let usesKVM: Bool

    static let guestsInXML = "/var/lib/libvirt/ringfort"
    private static let qemuUser = "libvirt-qemu"
    /// The id that Debian reserves for that user and its group.
    private static let reservedID: UInt32 = 64055
    private static let mounts = [
        "etc": "/etc/libvirt", "run": "/run/libvirt", "lib": "/var/lib/libvirt", "log": "/var/log/libvirt",
        "cache": "/var/cache/libvirt",
    ]

    /// Chooses the kind at the first start and keeps it, because the guests are known to that libvirt only.
    init(directory: String, virtType: HostConfiguration.VirtType) throws {
        let isSimulated = virtType == .test
        usesKVM = virtType == .kvm
        try Self.checkRequirements(isSimulated: isSimulated)
        self.directory = directory
        try Files.makeDirectory(directory, mode: 0o700)
        let found: Kind = Files.exists("/run/libvirt/libvirt-sock") ? .system : .own
        let stored = Kind(rawValue: Files.text("\(directory)/libvirt"))
        kind = isSimulated ? .test : stored ?? found
        if !isSimulated, stored == nil { try AtomicFile.write(kind.rawValue.utf8, to: "\(directory)/libvirt") }
        for name in Self.mounts.keys { try Files.makeDirectory("\(directory)/\(name)", mode: 0o755) }
        sockets = try SocketDirectory("\(directory)/run")
        try Files.makeDirectory(guests, mode: 0o711)
        if kind == .system { try claimSystemDirectory() }
    }

    /// The directory of the guests' files, as this process reaches it.
    var guests: String {
        kind == .system ? Self.guestsInXML : "\(directory)/lib/\(kind == .test ? "simulated" : "ringfort")"
    }

    /// Who QEMU runs as, for a guest without a user of its own.
    var qemuUserID: uid_t {
        let entry = Self.entries(of: "/etc/passwd").first { $0[0] == Self.qemuUser }
        return entry.flatMap { uid_t($0[2]) } ?? Self.reservedID
    }

    /// `/dev/kvm` as libvirt sees it.
    var kvmDevice: String {
        let id = Files.text("\(directory)/run/libvirtd.pid").prefix(while: \.isNumber)
        let root = kind == .own ? "/proc/\(id)/root" : ""
        return "\(root)/dev/kvm"
    }

    /// Each QEMU reads a key from a directory of its own below this one, which Debian opens only to libvirt's user.
    func openDirectoryToGuests() throws {
        let path = kind == .system ? "/var/lib/libvirt/qemu" : "\(directory)/lib/qemu"
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IXOTH == 0 else { return }
        try FileError.check("chmod", path) { chmod(path, (status.st_mode & 0o7777) | S_IXOTH) }
    }

    var runDirectory: String { kind == .system ? "/run/libvirt" : "\(directory)/run" }
    var socket: String { kind == .system ? "/run/libvirt/libvirt-sock" : sockets.path(of: "libvirt-sock") }

    private var logDaemon: DetachedProcess { DetachedProcess(base: "\(directory)/virtlogd") }
    private var mainDaemon: DetachedProcess { DetachedProcess(base: "\(directory)/libvirtd") }

    /// Whether a private daemon has died. `connect` starts it again.
    var needsStart: Bool { kind == .own && !(logDaemon.isRunning && mainDaemon.isRunning) }

    /// The libvirtd in use, if this node or systemd starts it again after a kill.
    var restartableProcess: pid_t? {
        guard kind == .system else { return kind == .own ? mainDaemon.id : nil }
        guard let id = pid_t(Files.text("/run/libvirtd.pid").filter(\.isNumber)) else { return nil }
        return Files.text("/proc/\(id)/cgroup").contains("/libvirtd.service") ? id : nil
    }

    /// Gives the system's libvirt a UUID of its own instead of the board's, which some makers give to all their boards.
    /// Returns false if it has one already. Guests keep running.
    func leaveBoardUUID() throws -> Bool {
        let path = "/etc/libvirt/libvirtd.conf"
        let text = Files.text(path)
        guard kind == .system, !text.split(separator: "\n").contains(where: { $0.hasPrefix("host_uuid") }) else {
            return false
        }
        try AtomicFile.write("\(text)\nhost_uuid = \"\(UUIDText.make())\"\n".utf8, to: path, mode: 0o644)
        try ChildProcess.run(["systemctl", "try-restart", "libvirtd.service"], seconds: 120)
        return true
    }

    /// Starts the private daemons that are not running, and connects.
    func connect(changed: @escaping Connection.Observer) throws -> Connection {
        guard kind != .test else { return try Connection(uri: try testURI(), changed: changed) }
        let deadline = ContinuousClock.now + .seconds(kind == .own ? 120 : 0)
        var starts = 0
        while true {
            // A daemon that has just been killed can look alive for a moment.
            if needsStart {
                guard starts < 2 else {
                    throw HypervisorError.unavailable("libvirt does not start. See the logs in \(directory).")
                }
                starts += 1
                try start()
            }
            do { return try Connection(uri: "qemu+unix:///system?socket=\(socket)", changed: changed) } catch {
                guard ContinuousClock.now < deadline else { throw error }
                usleep(50_000)
            }
        }
    }

    /// Ends the private daemons, or frees the system's for another data directory. The guests must be gone.
    func stop() throws {
        for daemon in [mainDaemon, logDaemon] { try daemon.stop(timeout: .seconds(20)) }
        if kind == .system { try Files.remove(Self.guestsInXML) }
        try Files.remove(directory)
    }

    static func checkRequirements(isSimulated: Bool) throws {
        #if !arch(x86_64)
            if !isSimulated { throw HypervisorError.unsupported("--hypervisor needs an x86-64 machine.") }
        #endif
        let packages = "libvirt-daemon libvirt-daemon-driver-qemu qemu-system-x86 genisoimage"
        let programs = ["/usr/sbin/libvirtd", "/usr/sbin/virtlogd", DomainXML.emulator, "/usr/bin/genisoimage"]
        let missing = (Library.isInstalled ? [] : ["libvirt.so.0"]) + programs.filter { !Files.exists($0) }
        if let first = missing.first, !isSimulated || !Library.isInstalled {
            throw HypervisorError.unsupported(
                "--hypervisor needs \(first). Install it with: apt-get install --no-install-recommends \(packages)")
        }
        guard isSimulated || geteuid() == 0 else {
            throw HypervisorError.unsupported("--hypervisor needs root, and a data directory that root owns.")
        }
    }

    /// Two nodes on one libvirt would remove each other's guests as stale.
    private func claimSystemDirectory() throws {
        let path = "\(Self.guestsInXML)/owner"
        if !Files.exists(path) { try AtomicFile.write(directory.utf8, to: path) }
        let owner = Files.text(path)
        guard owner == directory else {
            throw HypervisorError.unsupported(
                "The system's libvirt belongs to \(owner). Run `ringfort host clean` on that node, or remove \(path).")
        }
    }

    private func start() throws {
        // What is in `run` names processes, so it must not survive a restart of the host.
        let boot = Files.text("/proc/sys/kernel/random/boot_id")
        if Files.text("\(directory)/run/boot") != boot {
            for name in try DirectoryListing.names(in: "\(directory)/run") {
                try Files.remove("\(directory)/run/\(name)")
            }
            try AtomicFile.write(boot.utf8, to: "\(directory)/run/boot")
        }
        try writeConfiguration()
        for (daemon, name) in [(logDaemon, "virtlogd"), (mainDaemon, "libvirtd")] {
            let script = "\(namespaceScript)\nexec /usr/sbin/\(name) --pid-file /run/libvirt/\(name).pid"
            try daemon.start(["unshare", "--mount", "--propagation", "slave", "sh", "-ec", script], in: directory)
        }
        _ = waitUntil(.seconds(60)) { Files.exists("\(directory)/run/virtlogd-sock") || !logDaemon.isRunning }
    }

    /// Sets up the mount namespace of a private daemon, from within `directory`.
    ///
    /// libvirt probes each emulator that it finds, for seconds, and does so again at every call if QEMU's user cannot
    /// open a working `/dev/kvm`. Its other drivers are left out because they would manage the host's firewall.
    private var namespaceScript: String {
        """
        umask 022
        \(Self.mounts.map { "mkdir -p \($1); mount --bind \($0) \($1)" }.joined(separator: "\n"))
        mount --bind etc/passwd /etc/passwd; mount --bind etc/group /etc/group
        mkdir -p own; mount -t tmpfs tmpfs own; cd own
        ln -s /usr/lib/*/libvirt/connection-driver/libvirt_driver_qemu.so .; export LIBVIRT_DRIVER_DIR="$PWD"
        touch hidden; chmod 600 hidden
        for file in /dev/kvm /usr/bin/qemu-system-*; do
            [ ! -e $file ] || [ $file -ef \(DomainXML.emulator) ] || mount --bind hidden $file
        done
        \(usesKVM ? "mknod -m 600 kvm c 10 232; chown \(Self.qemuUser) kvm; mount --bind kvm /dev/kvm" : "")
        """
    }

    private func writeConfiguration() throws {
        let etc = "\(directory)/etc"
        // libvirt refuses to migrate between hosts with the same UUID.
        if !Files.exists("\(etc)/uuid") { try AtomicFile.write(UUIDText.make().utf8, to: "\(etc)/uuid") }
        // libvirt needs its user to exist. Only its own namespace sees these copies.
        var (users, groups) = (Self.entries(of: "/etc/passwd"), Self.entries(of: "/etc/group"))
        let (name, id) = (Self.qemuUser, "\(Self.reservedID)")
        if !users.contains(where: { $0[0] == name }) { users.append([name, "x", id, id, "", "/", "/bin/false"]) }
        if !groups.contains(where: { $0[0] == name }) { groups.append([name, "x", id, ""]) }
        let files = [
            "passwd": users.map { $0.joined(separator: ":") }, "group": groups.map { $0.joined(separator: ":") },
            "libvirtd.conf": [
                "host_uuid = \"\(Files.text("\(etc)/uuid"))\"", #"unix_sock_rw_perms = "0700""#,
                #"unix_sock_ro_perms = "0700""#, #"auth_unix_ro = "none""#, #"auth_unix_rw = "none""#,
                #"log_outputs = "3:file:/var/log/libvirt/libvirtd.log""#, "max_client_requests = 20",
            ],
            "qemu.conf": [
                "user = \"\(name)\"", "group = \"\(name)\"", "remember_owner = 0", #"security_driver = "none""#,
                "namespaces = []", "cgroup_controllers = []", "max_core = 0",
            ],
            "virtlogd.conf": ["max_size = \(LibvirtDriver.consoleLogBytes)", "max_backups = 1"],
        ]
        for (file, lines) in files {
            let text = lines.joined(separator: "\n") + "\n"
            guard Files.text("\(etc)/\(file)") != text else { continue }
            try AtomicFile.write(text.utf8, to: "\(etc)/\(file)")
            chmod("\(etc)/\(file)", 0o644)
        }
    }

    private static func entries(of path: String) -> [[String]] {
        let lines = Files.text(path).split(separator: "\n")
        return lines.map { $0.split(separator: ":", omittingEmptySubsequences: false).map(String.init) }
            .filter { $0.count >= 4 }
    }

    /// A simulated machine with 64 processors and 256 GiB.
    private func testURI() throws -> String {
        let node = "<node><cpu><active>64</active><sockets>8</sockets></cpu><memory>\(256 << 20)</memory></node>"
        try AtomicFile.write(node.utf8, to: sockets.path(of: "node.xml"))
        return "test://\(sockets.path(of: "node.xml"))"
    }
}
