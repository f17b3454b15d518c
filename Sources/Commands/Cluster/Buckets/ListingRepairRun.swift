import ClusterMap
import Daemon
import Glibc
import Proxy
import Ring
import StorageWire

/// A `ListingRepair` of a running cluster, with its progress on the terminal.
struct ListingRepairRun {
    private let client: ClusterClient
    private let data: String
    private let waiting: Duration

    private static let progressInterval = Duration.seconds(5)
    /// More than two rounds of the updaters.
    private static let rowPatience = Duration.seconds(12)

    /// - Parameter waiting: how long it waits for a rebalance to end.
    init(_ client: ClusterClient, data: String, waiting: Duration = .zero) {
        self.client = client
        self.data = data
        self.waiting = waiting
    }

    func run(only isWanted: (BucketName) -> Bool) throws -> (reports: [ListingRepair.Report], damaged: Int) {
        do { return try repair(isWanted) } catch let failure as StorageFailure {
            throw CommandError("the repair has stopped (\(failure.reason) \(failure.detail)): run it again")
        }
    }

    private func repair(_ isWanted: (BucketName) -> Bool) throws -> (reports: [ListingRepair.Report], damaged: Int) {
        let deadline = ContinuousClock.now + waiting
        while ContinuousClock.now < deadline, try client.map().previous != nil { usleep(500_000) }
        let rings = try readyRings()
        try waitForPendingRows()
        var isScanConfirmed = false
        var lastMessage = ContinuousClock.now
        func say(_ text: String, always: Bool = false) {
            guard always || ContinuousClock.now - lastMessage >= Self.progressInterval else { return }
            lastMessage = .now
            Terminal.say(text)
        }
        return try ListingRepair.with(ClusterDirectory(data)) { repair in
            try repair.run(only: isWanted) { step in
                switch step {
                case .surveying: say("Looking for buckets")
                case .scanning(let policy, let done):
                    say("Reading the objects of policy \(policy): \(Int(done * 100)) %", always: done == 1)
                case .opening(let bucket):
                    // The scan may have missed objects that were moving.
                    guard try isScanConfirmed || readyRings() == rings else {
                        throw CommandError("the cluster's devices have changed during the repair: run it again")
                    }
                    isScanConfirmed = true
                    say("Checking the listing of \(bucket.path)")
                }
            }
        }
    }

    /// A row that arrives after the repair could list an object that is lost. Some can be sent only once it has begun,
    /// so this ends when their number stops falling.
    private func waitForPendingRows() throws {
        let map = try client.map()
        var (fewest, deadline) = (Int64.max, ContinuousClock.now)
        while true {
            let count = try client.statuses(map).values.flatMap(\.devices).reduce(0) { $0 &+ $1.pendingUpdates }
            if count < fewest { (fewest, deadline) = (count, .now + Self.rowPatience) }
            guard count > 0 else { return }
            guard .now < deadline else {
                return Terminal.say(
                    "\(count) listing updates are still queued. If a lost object is listed later, repeat the repair.")
            }
            usleep(500_000)
        }
    }

    /// The versions of the rings. Throws unless every device has all that belongs on it.
    private func readyRings() throws -> [String] {
        let map = try client.map()
        let statuses = try client.statuses(map)
        for device in map.devices {
            let name = "\(map.node(device.node)?.name ?? device.node)/\(device.name)"
            let status = statuses[device.node]?.devices.first { Int($0.device) == device.id }
            guard let status, status.isWorking else {
                throw CommandError("device \(name) is unavailable: bring it back, replace it or remove it first")
            }
            guard status.behindPartitions == 0 else {
                throw CommandError("device \(name) is backfilling: wait for `ringfort rebalance status --watch` first")
            }
        }
        return map.rings.all.map { "\($0.version)" }
    }
}
