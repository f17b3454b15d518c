import ArgumentParser
import ClusterMap
import Daemon
import Diagnostics
import JSON
import Monitoring
import Proxy
import StorageWire

/// `ringfort device accept-loss`
struct AcceptLossCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "accept-loss", abstract: "Give up a device's damaged records that no other replica has.",
        discussion: """
            Run it when `ringfort doctor` says so. It deletes the damaged objects, or puts an older intact version in \
            their place, and then rebuilds all listings as `bucket repair --all` does. It names what is gone, so that \
            you can restore that from a backup. All devices must be available. It is safe to interrupt and repeat.

            Example: ringfort device accept-loss d1
            """)

    @Argument(help: "NODE/NAME, NAME or device id.") var device: String
    @OptionGroup var store: RunningStoreOptions
    @OptionGroup var confirmation: Confirmation

    /// For a rebalance that was waiting for a damaged object.
    private static let backfillTime = Duration.seconds(120)

    func run() throws {
        var (discarded, reports): ([String], [ListingRepair.Report]) = ([], [])
        let outcome = Result { try accept(discarded: &discarded, reports: &reports) }
        // Also before a failure: nothing else knows these names any more.
        if !store.json {
            for line in reports.flatMap(\.lines) { print(line) }
        } else if (try? outcome.get()) != nil || !discarded.isEmpty || !reports.isEmpty {
            let result = JSONValue(fields: ["discarded": discarded, "buckets": reports.map(\.json)])
            print(result.text)
        }
        try outcome.get()
        if !store.json { print("Accepted the loss on \(device).") }
    }

    private func accept(discarded: inout [String], reports: inout [ListingRepair.Report]) throws {
        try store.ask { client in
            let map = try client.newestMap()
            let found = try ClusterClient.device(named: device, in: map)
            let statuses = try client.statuses(map)
            guard let node = map.node(found.node),
                let status = statuses[node.id]?.devices.first(where: { Int($0.device) == found.id })
            else {
                throw CommandError(
                    "\(device) is unavailable: bring it back, or give all of it up with `ringfort device replace --force`"
                )
            }
            guard status.quarantined > 0 || status.state == "records lost" else {
                throw CommandError("\(device) has no loss to accept: `ringfort doctor` names the devices that have")
            }
            try confirmation.ask("Give up the damaged records of \(device)?")
            let losses = try LossHealth(client, in: ClusterDirectory(store.data), nodes: try NodeView.all(map, client))
            discarded = try losses.discard(on: found, of: node)
            if !store.json { for name in discarded { print("Gave up \(name).") } }
            do {
                reports = try ListingRepairRun(client, data: store.data, waiting: Self.backfillTime).run { _ in true }
                    .reports.filter { $0.removed > 0 || $0.unlisted > 0 || !$0.losses.isEmpty }
            } catch {
                let next = status.state == "records lost" ? "this command again" : "`ringfort bucket repair --all`"
                throw CommandError(
                    "the listings are not repaired yet (\(error)). Once the cluster has settled, run \(next)")
            }
            // Last, so that `doctor` reports the loss until the listings match the objects.
            try losses.acceptLostRecords(on: found, of: node)
            let after = try LossHealth(client, in: ClusterDirectory(store.data), nodes: try NodeView.all(map, client))
            if status.quarantined > 0, let left = try after.findings().first(where: \.isProblem) {
                throw CommandError("some losses remain. \(left.message) \(left.fix)")
            }
            try reports.checkAllListed()
        }
    }
}
