import ArgumentParser
import ClusterMap
import Daemon
import JSON
import Logging
import NIOCore
import Proxy
import Ring
import StorageWire
import StoreClient

/// `ringfort bucket repair`
struct BucketRepairCommand: ParsableCommand, ProjectArgument {
    static let configuration = CommandConfiguration(
        commandName: "repair", abstract: "Rebuild a bucket's listing from its objects. Run it on a node.",
        discussion: """
            It reads the metadata of every object in the cluster, so repair several buckets with one --all. It lists \
            the objects that exist, and removes the entries of those that are gone. Clients can go on writing, and it \
            is safe to interrupt and repeat. All devices must be available and in sync.

            Examples:
              ringfort bucket repair photos
              ringfort bucket repair --all --json
            """)

    @Argument(help: "ACCOUNT/BUCKET, or BUCKET for the buckets of that name in all accounts.")
    var name: String?

    @Flag(help: "Repair every bucket, including those that no account lists any more.")
    var all = false

    @OptionGroup var store: RunningStoreOptions

    var auditedAccount: [UInt8]? { name.flatMap { $0.contains("/") ? StorePath($0)?.account : nil } }

    func validate() throws {
        guard all != (name != nil) else { throw ValidationError("Give either a bucket's name or --all.") }
        guard let name else { return }
        guard let path = StorePath(name), path.object == nil else {
            throw ValidationError("\(name) is not BUCKET or ACCOUNT/BUCKET")
        }
    }

    func run() throws {
        let (reports, damaged) = try store.ask { client in
            try ListingRepairRun(client, data: store.data).run(only: isWanted)
        }
        if let name, reports.isEmpty { throw CommandError("there is no bucket \(name)") }
        if store.json {
            let result = JSONValue(fields: ["buckets": reports.map(\.json), "damaged_objects": damaged])
            print(result.text)
            return try reports.checkAllListed()
        }
        for line in reports.flatMap(\.lines) { print(line) }
        if damaged > 0 { print("\(damaged) object(s) in the cluster have no readable replica, and were not added.") }
        try reports.checkAllListed()
        print("Repaired \(reports.count) bucket(s).")
    }

    private func isWanted(_ bucket: BucketName) -> Bool {
        guard let name, let path = StorePath(name) else { return true }
        guard let container = path.container else { return bucket.container.elementsEqual(name.utf8) }
        // The store's own account has no prefix.
        return bucket.container == container && (bucket.account == path.account || bucket.path == name)
    }
}

extension ListingRepair {
    /// Connects to the cluster of a data directory.
    static func with<Value>(_ directory: ClusterDirectory, _ body: (ListingRepair) throws -> Value) throws -> Value {
        let proxy = try DetachedProxy(
            directory: directory, logger: Logger(label: "listings") { _ in SwiftLogNoOpLogHandler() })
        defer { proxy.close() }
        return try body(ListingRepair(proxy.loop))
    }
}

extension [ListingRepair.Report] {
    func checkAllListed() throws {
        let count = reduce(0) { $0 + $1.unlisted }
        guard count > 0 else { return }
        throw CommandError(
            "\(count) object(s) can be read, but are still not listed. Run `ringfort upgrade finish`, "
                + "and then `ringfort bucket repair --all`")
    }
}

extension ListingRepair.Report {
    var json: JSONValue {
        JSONValue(fields: [
            "bucket": bucket.path, "lost": losses.map(\.rawValue), "objects": objects, "bytes": bytes, "rows": rows,
            "removed": removed, "removed_keys": removedKeys, "other_policy": otherPolicy, "gone": isGone,
            "unlisted": unlisted, "unlisted_keys": unlistedKeys, "snapshots": snapshots,
        ])
    }

    var lines: [String] {
        if isGone { return ["\(bucket.path): lost with all its objects. Create it again."] }
        var lines = ["\(bucket.path): \(objects) object(s), \(Terminal.size(bytes))"]
        if !losses.isEmpty { lines.append("  Rebuilt \(losses.text).") }
        if losses.contains(.table) {
            lines.append("  Its settings were lost. Set its access rules, encryption and lifecycle rules again.")
        }
        if !snapshots.isEmpty { lines.append("  Restored its snapshots: \(snapshots.joined(separator: ", "))") }
        if otherPolicy > 0 {
            lines.append("  \(otherPolicy) object(s) of an earlier bucket are in another policy, and stay unlisted.")
            lines.append("  To get them back, delete this bucket, create it in their policy, and repair it again.")
        }
        if unlisted > 0 { lines.append("  \(unlisted) object(s) or parts could not be listed.") }
        lines += unlistedKeys.map { "    \($0)" }
        if removed > 0 { lines.append("  Removed \(removed) entries whose objects or parts are gone.") }
        return lines + removedKeys.map { "    \($0)" }
    }
}
