import Monitoring
import Proxy
import StorageWire

/// What `ringfort doctor` says about locked large objects and symlinks whose bytes the lock does not keep.
enum UnprotectedLocks {
    /// - Parameter workers: by node. Each node's sweeper reports one such version.
    static func findings(_ workers: [String: [WorkerReport]]) -> [Finding] {
        let prefix = UploadSweeper.unprotectedPrefix
        let errors = Set(workers.values.joined().map(\.lastError)).filter { $0.hasPrefix(prefix) }
        return errors.sorted().map { String($0.dropFirst(prefix.count)) }.map { version in
            .problem(
                "lock-incomplete",
                "\(version) is locked, but a segment or target is missing, or its copies would exceed a quota.",
                fix: "Restore what `ringfort verify` names, or raise the quota. Then lock the version again."
            ).about([version])
        }
    }
}
