import Monitoring
import StorageWire

/// What `ringfort doctor` says about a pause of the replicators, which outlasts restarts and is easy to forget.
enum PausedRepair {
    /// - Parameter workers: by node.
    static func findings(_ workers: [String: [WorkerReport]]) -> [Finding] {
        let paused = workers.values.filter { reports in
            reports.contains { $0.state == "paused" && RebalanceReport.workers.contains($0.name) }
        }
        guard !paused.isEmpty else { return [] }
        let message = "Replication is paused on \(paused.count) node(s), so nothing is repaired or moved there."
        return [.note("repair-paused", message, fix: "Run `ringfort rebalance resume`.")]
    }
}
