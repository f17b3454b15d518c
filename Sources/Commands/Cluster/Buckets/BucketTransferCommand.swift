import ArgumentParser
import ClusterMap
import Daemon
import JSON
import Logging
import Login
import NIOCore
import Proxy
import Ring
import StorageWire
import StoreClient

/// `ringfort bucket transfer`
struct BucketTransferCommand: ParsableCommand, ProjectArgument {
    static let configuration = CommandConfiguration(
        commandName: "transfer", abstract: "Give a bucket to another project or account. Run it on a node.",
        discussion: """
            It copies the objects, versions and settings, checks the copy, and only then deletes the old bucket. \
            Meanwhile the bucket can be read but not written. Run it again after an interruption, or with --cancel.

            Examples:
              ringfort bucket transfer admin/photos --to web --dry-run
              ringfort bucket transfer admin/photos --to web
            """)

    @Argument(help: "PROJECT/BUCKET or ACCOUNT/BUCKET.") var name: String
    @Option(help: "The project, or the account of users of the store, that gets it.") var to: String
    @Flag(help: "Only say what prevents the transfer, and what the bucket would lose.") var dryRun = false
    @Flag(help: "End an unfinished transfer: delete the copy, and allow writes again.") var cancel = false
    @OptionGroup var store: RunningStoreOptions
    @OptionGroup var confirmation: Confirmation

    private static let progressInterval = Duration.seconds(5)

    var auditedAccount: [UInt8]? { LimitSubject(store: store, kind: .bucket, name: name).auditedAccount }

    func validate() throws {
        guard !(dryRun && cancel) else { throw ValidationError("Give either --dry-run or --cancel.") }
    }

    func run() throws {
        if !dryRun, !cancel, confirmation.isNeeded {
            let losses = try transfer(.check).losses
            if !losses.isEmpty { try confirmation.ask("Transfer \(name) without: \(losses.joined(separator: "; "))?") }
        }
        let report = try transfer(cancel ? .cancel : dryRun ? .check : .run)
        if store.json {
            let document: JSONValue = [
                "bucket": .string(name), "to": .string(to), "records": .integer(report.objects),
                "bytes": .integer(Int(report.bytes)), "obstacles": .array(report.obstacles.map { .string($0) }),
                "left_behind": .array(report.losses.map { .string($0) }),
                "transferred": .bool(report.obstacles.isEmpty && !dryRun && !cancel),
            ]
            print(document.text)
        } else {
            for line in lines(report) { print(line.printable) }
        }
        if !report.obstacles.isEmpty { throw ExitCode.failure }
    }

    private func lines(_ report: BucketTransfer.Report) -> [String] {
        guard report.obstacles.isEmpty else {
            let advice =
                report.isFrozen ? ["It refuses writes until its transfer is finished, or ended with --cancel."] : []
            return ["\(name) is not transferred."] + report.obstacles.map { "  " + $0 } + advice
        }
        guard !cancel else { return ["\(name) stays where it is, and accepts writes again."] }
        let size = "\(Terminal.size(report.bytes)), with all versions and uploads"
        return [dryRun ? "\(name) can go to \(to): \(size)." : "\(name) now belongs to \(to): \(size)."]
            + (report.losses.isEmpty ? [] : ["Left behind: \(report.losses.joined(separator: "; "))."])
    }

    /// A transfer can be cancelled also after one of the owners was removed, by the name of their storage account.
    private func place(_ kind: LimitSubject.Kind, _ text: String) throws -> (account: [UInt8], bucket: [UInt8]?) {
        do { return try LimitSubject(store: store, kind: kind, name: text).placeToChange() } catch {
            let parts = text.utf8.split(separator: UInt8(ascii: "/")).map { Array($0) }
            guard cancel, text.hasPrefix("AUTH_"), parts.count == (kind == .bucket ? 2 : 1) else { throw error }
            return (parts[0], parts.dropFirst().first)
        }
    }

    private func transfer(_ mode: BucketTransfer.Mode) throws -> BucketTransfer.Report {
        let map = try store.ask { try $0.map() }
        let (old, new) = (try place(.bucket, name), try place(.account, to).account)
        let requiresEncryption = try ProxySettings(map.settings, proxies: 1).encryptedAccounts.contains(new)
        let data = store.data
        @Sendable func ringVersions() -> [String]? {
            (try? ClusterDirectory(data).storedMap())?.rings.all.map { "\($0.version)" }
        }
        let rings = ringVersions()
        let proxy = try DetachedProxy(
            directory: ClusterDirectory(data), logger: Logger(label: "transfer") { _ in SwiftLogNoOpLogHandler() })
        defer { proxy.close() }
        do {
            var buckets: [(account: [UInt8], name: [UInt8])] = []
            if mode != .cancel {
                try BucketCatalog(proxy.loop).forEach { entry in
                    if !entry.bucket.isEmpty { buckets.append((entry.account, entry.bucket)) }
                }
            }
            return try proxy.eventLoop.flatSubmit { [buckets] () -> EventLoopFuture<BucketTransfer.Report> in
                let transfer = BucketTransfer(proxy.loop.value, bucket: old.bucket ?? [], from: old.account, to: new)
                transfer.requiresEncryption = requiresEncryption
                transfer.otherBuckets = buckets
                transfer.hasCurrentRings = { rings != nil && ringVersions() == rings }
                var lastMessage = ContinuousClock.now
                transfer.onProgress = { report in
                    guard ContinuousClock.now - lastMessage >= Self.progressInterval else { return }
                    lastMessage = .now
                    Terminal.say("Copied or checked \(Terminal.size(report.bytes))")
                }
                return proxy.loop.value.future {
                    do { return try await transfer.run(mode) } catch { throw StorageFailure(reporting: error) }
                }
            }.wait()
        } catch let failure as StorageFailure {
            throw CommandError(
                "the transfer has stopped (\(failure.reason) \(failure.detail.printable)), and the bucket may refuse "
                    + "writes: run it again, or with --cancel")
        }
    }
}
