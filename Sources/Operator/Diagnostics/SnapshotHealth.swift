package import Daemon
import LocalNode
package import Monitoring
import Proxy
package import StorageWire

/// What `ringfort doctor` and alerts say about buckets' snapshots, forks and fills.
package enum SnapshotHealth {
    /// - Parameter workers: by node. Each reports one bucket of its last pass.
    package static func findings(_ workers: [String: [WorkerReport]]) -> [Finding] {
        let errors = Set(workers.values.joined().map(\.lastError)).sorted()
        func subjects(_ prefix: String) -> [String] { Self.subjects(prefix, in: errors) }
        let lost = subjects(SnapshotWorker.lostCatalogProblem).map { path -> Finding in
            .problem(
                "snapshots-lost",
                "\(path) has lost the list of its snapshots, or its link to the bucket that it reads from.",
                fix: "Run `ringfort bucket repair \(Quoting.shell(path))` before clients write to it."
            ).about([path])
        }
        let orphans = subjects(SnapshotWorker.lostBaseProblem).map { path -> Finding in
            .problem(
                "fork-without-parent", "\(path) is a fork of a snapshot that is missing, so most of its requests fail.",
                fix: "Run `ringfort bucket repair --all`."
            ).about([path])
        }
        let stuck = subjects(FillWorker.problem).map { text -> Finding in
            .problem(
                "fill-stuck", "The fill cannot end in \(text). The bucket still depends on its source.",
                fix: "Keep the source, remove the cause, and run `ringfort workers run bucket-fill`. "
                    + "A migration gives up unreadable objects with `ringfort migrate SOURCE --accept-loss`."
            ).about([String(text.prefix { $0 != ":" })])
        }
        return lost + orphans + stuck
    }

    /// What any user can cause: each bucket over its limit, and each failed schedule, that this node looks after.
    package static func findings(ofOwn workers: [WorkerControl]) -> [Finding] {
        let problems = workers.first { $0.name == "snapshots" }?.outages.keys.sorted() ?? []
        func subjects(_ prefix: String) -> [String] { Self.subjects(prefix, in: problems) }
        let full = subjects(SnapshotWorker.spaceProblem).map { path -> Finding in
            .problem(
                "snapshots-over-limit",
                "\(path) takes no new snapshots, because its snapshots hold more than their limit.",
                fix: "Check what has been overwritten or deleted, with `ringfort bucket snapshot diff`. "
                    + "Then delete some of its snapshots, or raise its quota."
            ).about([path])
        }
        // As for servers, it is a note: any user can cause it.
        let failed = subjects(SnapshotWorker.scheduleProblem).map { text -> Finding in
            .note(
                "schedule-failed", "The last run of a bucket's schedule has failed: \(text)",
                fix:
                    "Older snapshots are kept. Remove the cause, then run `ringfort schedule run NAME --bucket BUCKET`."
            ).about([String(text.prefix { $0 != ":" })])
        }
        return full + failed
    }

    private static func subjects(_ prefix: String, in problems: [String]) -> [String] {
        problems.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
    }
}
