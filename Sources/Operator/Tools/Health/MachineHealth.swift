import Access
package import ClusterMap
import Daemon
import Glibc
package import LocalNode
package import PlatformKit

/// The checks that can be made only on a node's own machine.
package struct MachineHealth {
    let directory: ClusterDirectory
    /// The server's process id, if it is running.
    let process: Int32?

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
        return ownership(of: roots) + [openFiles, certificate(member)].compactMap { $0 } + disks(devices)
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
            fix: "Set LimitNOFILE=1048576 with `systemctl edit ringfort` (or raise `ulimit -Hn`), then restart it.")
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
                fix: "Run `ringfort device add \(Quoting.shell(folder)) \(data)`, or remove the directory.")
        }
        let fileSystems = devices.compactMap { device in
            var facts = stat()
            return stat(directory.resolved(device.path), &facts) == 0 ? facts.st_dev : nil
        }
        guard Set(fileSystems).count < fileSystems.count else { return unused }
        let shared = Finding.note(
            "shared-disk", "Several devices of this node are on one file system, so they fail together.",
            fix: "Give each its own disk: `ringfort device replace NAME --with PATH \(data)`.")
        return unused + [shared]
    }
}
