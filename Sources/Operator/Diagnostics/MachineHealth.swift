import Access
package import ClusterMap
import Daemon
import Glibc
package import LocalNode
package import Monitoring
import Setup

/// The checks that can be made only on a node's own machine.
package struct MachineHealth {
    let directory: ClusterDirectory
    /// The server's process id, if it is running.
    let process: Int32?
    private let smart = SmartRecords.system

    /// Every connection and every open object needs a file descriptor.
    private static let minOpenFiles = 8192
    /// Below the 30 days at which ACME clients renew.
    private static let certificateWarningDays: Int64 = 21
    /// Limits of the search for files with the wrong owner.
    private static let (maxEntries, maxDepth) = (100_000, 4)

    package init(directory: ClusterDirectory, process: Int32?) {
        self.directory = directory
        self.process = process
    }

    /// - Parameter devices: the node's devices, if the cluster map could be read.
    package func findings(member: MemberFile?, devices: [MapDevice]?) -> [Finding] {
        let roots = [directory.path] + (devices ?? []).map(\.path).filter { $0.hasPrefix("/") }
        let space = DiskSpace(at: directory.path).flatMap { Self.finding(for: $0, at: directory.path) }
        return ownership(of: roots) + [space, openFiles, certificate(member), twoInstallations].compactMap { $0 }
            + disks(devices) + diskHealth(devices ?? [])
    }

    static func finding(for space: DiskSpace, at path: String) -> Finding? {
        guard space.isNearlyFull else { return nil }
        let files = space.freeFiles.map { ", and room for \($0) files" } ?? ""
        let room = "\(Terminal.size(Int64(space.freeBytes))) free of \(Terminal.size(Int64(space.totalBytes)))\(files)"
        let fix =
            "Free space on it, for example with `journalctl --vacuum-size=100M` or `apt-get clean`, or enlarge it."
        guard space.isFull else {
            return .problem("system-disk-nearly-full", "The disk of \(path) is nearly full (\(room)).", fix: fix)
        }
        return .problem(
            "system-disk-full",
            "The disk of \(path) is \(space.isReadOnly ? "read-only" : "full") (\(room)). The cloud's services, the "
                + "audit log and changes of users and of the cluster need to write there.",
            fix: space.isReadOnly ? "Check `dmesg`, repair or enlarge the file system, and restart the node." : fix)
    }

    private func diskHealth(_ devices: [MapDevice]) -> [Finding] {
        let places =
            [("the data directory", directory.path)]
            + devices.map { ("device \($0.name)", directory.resolved($0.path)) }
        var users: [WholeDisk: [String]] = [:]
        for (name, path) in places {
            for disk in smart.topology.disks(holding: path) { users[disk, default: []].append(name) }
        }
        return smart.findings(for: users, isInstalled: SmartRecords.isInstalled)
    }

    private func ownership(of roots: [String]) -> [Finding] {
        var facts = stat()
        // A server that runs as root can open everything.
        guard stat(directory.path, &facts) == 0, facts.st_uid != 0, serverUser != 0 else { return [] }
        let owner = FileOwner.name(of: facts.st_uid)
        return roots.compactMap { root in
            var budget = Self.maxEntries
            return firstForeignEntry(root + "/.", owner: facts.st_uid, depth: 0, budget: &budget).map { path in
                .problem(
                    "ownership", "\(path.replacing("/./", with: "/")) does not belong to \(owner), who runs the node.",
                    fix: "Run `sudo chown -R \(owner) \(Quoting.shell(root))`.")
            }
        }
    }

    private func firstForeignEntry(_ path: String, owner: uid_t, depth: Int, budget: inout Int) -> String? {
        var facts = stat()
        guard budget > 0, lstat(path, &facts) == 0, facts.st_mode & S_IFMT != S_IFLNK else { return nil }
        budget -= 1
        guard facts.st_uid == owner else { return path }
        guard facts.st_mode & S_IFMT == S_IFDIR, depth < Self.maxDepth else { return nil }
        for name in ClusterDirectory.entries(of: path) where name != "lost+found" {
            if let found = firstForeignEntry("\(path)/\(name)", owner: owner, depth: depth + 1, budget: &budget) {
                return found
            }
        }
        return nil
    }

    private var serverUser: Int? { number(in: "status", after: "Uid:") }

    private var openFiles: Finding? {
        guard let limit = number(in: "limits", after: "Max open files"), limit < Self.minOpenFiles else { return nil }
        return .problem(
            "open-files",
            "The server may open only \(limit) files; it should be allowed at least \(Self.minOpenFiles).",
            fix: "Set LimitNOFILE=1048576 with `systemctl edit ringfort` (or raise `ulimit -Hn`), then restart it. "
                + "Start a container with `--ulimit nofile=524288`.")
    }

    /// The tarball's service takes precedence over the package's.
    private var twoInstallations: Finding? {
        let units = ["/usr/local", ""].map { "\($0)/lib/systemd/system/ringfort.service" }
        guard units.allSatisfy({ access($0, F_OK) == 0 }) else { return nil }
        return .note(
            "installed-twice",
            "Ringfort is installed both in /usr/local and as a package. The service runs the one in /usr/local, so "
                + "updates of the package have no effect.",
            fix: "Remove the one in /usr/local as the manual says, then run `systemctl restart ringfort`.")
    }

    /// The first number on a line of one of the server's files in /proc.
    private func number(in file: String, after label: String) -> Int? {
        guard let process, let bytes = try? AtomicFile.read("/proc/\(process)/\(file)", limit: 1 << 16) else {
            return nil
        }
        let line = String(decoding: bytes, as: UTF8.self).split(separator: "\n").first { $0.hasPrefix(label) }
        return line?.dropFirst(label.count).split(whereSeparator: \.isWhitespace).first.flatMap { Int($0) }
    }

    /// Certificates from the cluster's own authority renew themselves.
    private func certificate(_ member: MemberFile?) -> Finding? {
        guard case .files(let path, _)? = member?.encryption else { return nil }
        let fix =
            "Put a renewed certificate at \(path), for example with `certbot renew`. It is loaded within 10 seconds."
        guard let chain = try? PEMFile.read(path), let expiry = ServerIdentity.expiry(ofChain: chain)
        else { return .problem("certificate", "The TLS certificate \(path) cannot be read.", fix: fix) }
        let left = expiry - WallClock.system.seconds
        guard left < Self.certificateWarningDays * 86_400 else { return nil }
        let when = left <= 0 ? "has expired" : "expires in \(Terminal.duration(left))"
        return .problem("certificate", "The TLS certificate \(path) \(when).", fix: fix)
    }

    private func disks(_ devices: [MapDevice]?) -> [Finding] {
        guard let devices else { return [] }
        let data = "--data \(Quoting.shell(directory.path))"
        let unused = directory.unusedDeviceFolders(besides: devices.map(\.path)).map { folder in
            Finding.problem(
                "unused-disk", "\(folder) is not a device of this node, so nothing is stored there.",
                fix: "Run `ringfort device add \(Quoting.shell(folder)) \(data)`, or move the directory away.")
        }
        let folders = Set(devices.map { directory.resolved($0.path) }).filter(ClusterDirectory.isDirectory)
        let sharing = smart.topology.sharingDisks(Array(folders))
        guard !sharing.isEmpty else { return unused }
        let names = devices.filter { sharing.contains(directory.resolved($0.path)) }.map(\.name)
        let shared = Finding.note(
            "shared-disk",
            "The devices \(Finding.list(names)) of this node share a disk or file system, so they fail together.",
            fix: "Give each its own disk: `ringfort device replace NAME --with PATH \(data)`.")
        return unused + [shared]
    }
}
