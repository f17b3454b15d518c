package import Access
import Daemon
import Encoding
import Glibc
import PlatformKit

/// `DIR/control`: the engines' data, logs, configuration and certificates.
///
/// Under root the engines run as `postgres`, who may be unable to reach the data directory. So each gets a mount
/// namespace in which this directory is also at `enginePath`.
package struct ControlDirectory: Sendable {
    static let engineUser = "postgres"
    private static let minFreeBytes = 64 << 20

    let path: String
    /// For process ids and configuration files. Under root it is in memory, so it works when the disk is full.
    let runPath: String
    let isRoot = geteuid() == 0
    private let clusterKey: ClusterKey
    private let authority: CertificateAuthority

    /// - Parameter data: the absolute path of the data directory.
    package init(in data: String, nodeID: String, clusterKey: ClusterKey, clusterID: String) {
        path = data + "/control"
        runPath = isRoot ? "/run/ringfort-control/\(nodeID.prefix(12))" : path
        self.clusterKey = clusterKey
        // Not the authority that clients trust: whoever holds one of its certificates controls etcd.
        authority = CertificateAuthority(
            clusterKey: ClusterKey(secret: clusterKey.derive("control plane")), clusterID: clusterID)
    }

    var enginePath: String { isRoot ? runPath + "/files" : path }
    var authorityFile: String { path + "/ca.pem" }

    /// Every node derives the same.
    func password(of user: String) -> String {
        String(decoding: ByteText.hex(clusterKey.derive("control plane password of \(user)")), as: UTF8.self)
    }

    /// The address of the cloud's database, with its password.
    package func databaseURL(_ members: [ControlMember]) -> String {
        url(members, "target_session_attrs=read-write&connect_timeout=2")
    }

    /// The same for one server, whatever its role.
    func serverURL(_ member: ControlMember) -> String { url([member], "application_name=ringfort-probe") }

    private func url(_ members: [ControlMember], _ options: String) -> String {
        let hosts = members.map { ControlNode.authority($0.host, $0.databasePort) }.joined(separator: ",")
        return "postgresql://ringfort:\(password(of: "ringfort"))@\(hosts)/cloud?\(options)"
            + "&sslmode=verify-ca&sslrootcert=\(RequestTarget.encoded(authorityFile))"
    }

    /// A primary on a full disk keeps running, and fails every change.
    package var isNearlyFull: Bool { DiskSpace(at: path)?.freeBytes ?? .max < Self.minFreeBytes }

    func exists(_ name: String) -> Bool { access("\(path)/\(name)", F_OK) == 0 }

    func read(_ name: String) throws -> String? {
        try AtomicFile.read("\(path)/\(name)", limit: 1 << 16).map { String(decoding: $0, as: UTF8.self) }
    }

    /// Writes a file that the engines can read, unless it has this text. Returns whether it did.
    @discardableResult
    func write(_ name: String, _ text: String, in folder: String? = nil) throws -> Bool {
        let file = "\(folder ?? path)/\(name)"
        guard try AtomicFile.read(file, limit: 1 << 16) != Array(text.utf8) else { return false }
        // The directory gives new files its group.
        try AtomicFile.write(Array(text.utf8), to: file, mode: 0o600)
        if isRoot { chmod(file, 0o640) }
        return true
    }

    func makeRunDirectory() {
        guard isRoot else { return }
        for folder in ["/run/ringfort-control", runPath, enginePath] { mkdir(folder, 0o700) }
        chmod("/run/ringfort-control", 0o755)
    }

    /// Creates what a client of the database needs.
    package func prepare() throws {
        mkdir(path, 0o700)
        if !exists("ca.pem") { try write("ca.pem", String(decoding: try authority.certificate(), as: UTF8.self)) }
    }

    /// Also the engines' own directories. systemd changes their owner when the service's user changes.
    func prepareForEngines() throws {
        try prepare()
        makeRunDirectory()
        for name in ["etcd", "postgresql"] { mkdir("\(path)/\(name)", 0o700) }
        guard isRoot else { return }
        guard let user = getpwnam(Self.engineUser)?.pointee else {
            throw ControlError("there is no user \(Self.engineUser)")
        }
        let (owner, group) = (user.pw_uid, user.pw_gid)
        for folder in [path, runPath] {
            chown(folder, 0, group)
            chmod(folder, 0o2750)
        }
        for name in try DirectoryListing.names(in: path) {
            var facts = stat()
            let entry = "\(path)/\(name)"
            guard lstat(entry, &facts) == 0 else { continue }
            if facts.st_mode & S_IFMT == S_IFREG {
                chown(entry, 0, group)
                chmod(entry, 0o640)
            } else if facts.st_uid != owner {
                try ChildProcess.run(["chown", "-hR", "\(owner):\(group)", entry], seconds: 120)
                chmod(entry, 0o700)
            }
        }
    }

    /// Key and certificate are one file, so that they are replaced together.
    func issueCertificate(for hosts: [String], now: Int) throws {
        let identity = try authority.issue(for: hosts, now: now)
        try write("identity.pem", String(decoding: identity.chain + identity.key, as: UTF8.self))
    }

    /// The command that runs a program of an engine with the rights that it should have.
    func unprivileged(_ command: [String]) -> [String] {
        guard isRoot else { return command }
        let script = #"mount --bind "$1" "$2" && shift 2 && exec "$@""#
        return ["unshare", "--mount", "--propagation", "slave", "sh", "-c", script, "sh", path, enginePath]
            + ["setpriv", "--reuid", Self.engineUser, "--regid", Self.engineUser, "--init-groups"] + command
    }
}
