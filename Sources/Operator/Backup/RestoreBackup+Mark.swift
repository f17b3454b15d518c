import Daemon
import Glibc
import JSON
import LocalNode
import Ring

extension RestoreBackup {
    /// Tells the next start how old the services' databases are, and whether they are to win over newer backups.
    ///
    /// - Parameter replaced: where the service data that `--force` has replaced is now.
    func mark(manifest: Facts, hasDump: Bool, replaced: String?) throws {
        // A database that has survived is as new as it was.
        guard !keepsDatabase else { return }
        var mark = RestoreMarks.FromFile(
            created: Int64(manifest.created), restored: WallClock.system.seconds)
        mark.isRollback = isForced && replaced != nil
        mark.liftsRevocations = liftsRevocations
        mark.isOnServer = hasDump
        if let replaced, Self.hasDatabase(in: replaced, changedSince: mark.created) {
            mark.replaced = replaced.split(separator: "/").last.map { String($0) }
        }
        try mark.write(to: target)
    }

    private static func hasDatabase(in directory: String, changedSince time: Int64) -> Bool {
        ClusterDirectory.entries(of: directory).filter { $0.hasSuffix(".db") || $0.hasSuffix(".db-wal") }.contains {
            var facts = stat()
            return stat("\(directory)/\($0)", &facts) == 0 && facts.st_mtim.tv_sec >= time
        }
    }
}
