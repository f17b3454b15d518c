import ClusterMap
import Daemon
import Diagnostics
import Monitoring
import Proxy
import StorageWire

/// Finds the buckets that have lost all replicas of a part of their listing, or of listed objects.
enum ListingHealth {
    private struct TimeIsUp: Error {}

    private static let timeLimit = Duration.seconds(20)
    private static let maxBuckets = 100

    static func findings(map: ClusterMap, nodes: [NodeView], data: String) throws -> [Finding] {
        let ready = nodes.flatMap { $0.status?.devices ?? [] }.count { $0.isWorking && $0.behindPartitions == 0 }
        guard ready >= map.devices.count else {
            throw HealthCheck.Skipped(because: "a device is unavailable or backfilling")
        }
        func command(_ argument: String) -> String {
            "`ringfort bucket repair \(argument) --data \(Quoting.shell(data))`"
        }
        func unchecked(_ reason: String) -> Finding {
            .note(
                "listings-unchecked", "Not all listings could be checked: \(reason).",
                fix: "If several disks were lost at once, run \(command("--all")).")
        }
        let deadline = ContinuousClock.now + timeLimit
        var findings: [Finding] = []
        do {
            try ListingRepair.with(ClusterDirectory(data)) { repair in
                try repair.findLosses {
                    guard ContinuousClock.now < deadline, findings.count < maxBuckets else { throw TimeIsUp() }
                } found: { bucket, losses in
                    let one = "\(command(Quoting.shell(bucket.path))). With `--all` it repairs all buckets at once"
                    let finding = Finding.problem(
                        "listing-lost", "Bucket \(bucket.path) has lost \(losses.text).",
                        fix: "Run \(bucket.hasUnknownAccount ? command("--all") : one).")
                    findings.append(finding.about([bucket.path]))
                } missing: { report in
                    let names = report.removedKeys.prefix(5).joined(separator: ", ")
                    let finding = Finding.problem(
                        "objects-missing",
                        "No replica is left of at least \(report.removed) of the objects, versions and parts that "
                            + "\(report.bucket.path) lists\(names.isEmpty ? "" : ": " + names).",
                        fix:
                            "Run \(command("--all")), which unlists those without a record. `ringfort verify` names the "
                            + "others, which you can delete. Then restore them from a backup.")
                    findings.append(finding.about([report.bucket.path]))
                }
            }
        } catch is TimeIsUp {
            findings.append(unchecked("there are too many"))
        } catch let failure as StorageFailure {
            findings.append(unchecked("a device has failed to respond (\(failure.reason))"))
        }
        return findings
    }
}

extension [ListingLoss] {
    /// For a sentence about the bucket.
    var text: String {
        map { loss -> String in
            switch loss {
            case .table: "its own table"
            case .layout: "the list of its shards"
            case .shards: "a part of its listing"
            case .accountEntry: "its entry in the account"
            }
        }.joined(separator: " and ")
    }
}
