import Daemon
import Glibc

/// This node's PostgreSQL, seen without Patroni, which may hang.
struct PostgreSQLProcesses: Sendable {
    let directory: ControlDirectory

    private var data: String { "\(directory.path)/postgresql/data" }

    /// Not a server in single-user mode, whose id is stored as a negative number.
    var postmaster: pid_t? {
        let line = (try? directory.read("postgresql/data/postmaster.pid"))?.prefix { $0 != "\n" }
        return line.flatMap { pid_t($0) }.flatMap { $0 > 1 && isOwn($0) ? $0 : nil }
    }

    var isPrimary: Bool { postmaster != nil && !directory.exists("postgresql/data/standby.signal") }

    /// Also processes that are stopped or have lost their parent, which would keep the next server from starting.
    func kill() {
        if let postmaster { Glibc.kill(postmaster, SIGKILL) }
        for id in ((try? DirectoryListing.names(in: "/proc")) ?? []).compactMap({ pid_t($0) }) where isOwn(id) {
            Glibc.kill(id, SIGKILL)
        }
    }

    /// Each of its processes works in the data directory.
    private func isOwn(_ id: pid_t) -> Bool {
        var (own, theirs) = (stat(), stat())
        return stat(data, &own) == 0 && stat("/proc/\(id)/cwd", &theirs) == 0
            && (own.st_dev, own.st_ino) == (theirs.st_dev, theirs.st_ino)
            && (try? AtomicFile.read("/proc/\(id)/comm", limit: 64)) == Array("postgres\n".utf8)
    }
}
