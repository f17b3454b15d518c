import ClusterMap
import NIOCore
import PlatformKit
import Proxy
import Synchronization

/// Names the buckets that nothing protects, once the operator relies on a schedule for all projects.
///
/// That schedule leaves buckets out; see Documentation/decisions/0128-the-operator-works-across-projects.md.
final class BucketCoverage: Sendable {
    private let catalog: BucketCatalog
    private let isScheduled: @Sendable () throws -> Bool
    private let remotes: @Sendable () throws -> [String: Remote]
    private let last = Mutex<(names: [String], expiry: NIODeadline)>(([], .distantPast))

    init(
        _ loop: NIOLoopBound<ProxyLoop>, isScheduled: @escaping @Sendable () throws -> Bool,
        remotes: @escaping @Sendable () throws -> [String: Remote]
    ) {
        catalog = BucketCatalog(loop)
        self.isScheduled = isScheduled
        self.remotes = remotes
    }

    var healthCheck: HealthCheck {
        HealthCheck("bucket-coverage", every: .seconds(10)) { [self] outcome in
            // Other checks report a database or devices that are down. The last result holds meanwhile.
            let names = (try? uncovered()) ?? last.withLock { $0.names }
            guard !names.isEmpty else { return }
            outcome.findings.append(
                .note(
                    "buckets-unscheduled",
                    "No backup schedule covers buckets, and these have neither scheduled snapshots nor a replica: "
                        + "\(Finding.list(names)).",
                    fix: "Against mistakes, run `ringfort schedule create NAME --snapshot --bucket BUCKET "
                        + "--at 02:30 --keep-daily 7`. Against the loss of the site, link a second one "
                        + "(`ringfort site link`), or add replication rules."))
        }
    }

    private func uncovered() throws -> [String] {
        // A linked site has all buckets.
        guard try isScheduled(), try remotes().values.allSatisfy({ $0.site == nil }) else { return [] }
        let known = last.withLock { $0 }
        guard known.expiry <= .now() else { return known.names }
        var names: [String] = []
        var segments: Set<String> = []
        var tables = 0
        try catalog.forEach { entry in
            tables += 1
            let path = entry.name.path
            // These are listed after their bucket, and are part of its snapshots.
            if entry.hasSnapshotSchedule { return segments.formUnion(["\(path)_segments", "\(path)+segments"]) }
            if entry.objects > 0, entry.remoteDestinations.isEmpty, !segments.contains(path) { names.append(path) }
        }
        let expiry = NIODeadline.now() + BucketsPart.pausePerTable * tables
        last.withLock { [names] in $0 = (names, expiry) }
        return names
    }
}
