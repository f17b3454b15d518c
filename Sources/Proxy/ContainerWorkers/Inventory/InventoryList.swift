import Access
import NIOCore
import Ring
import S3Protocol
import StorageWire

/// Why an inventory was not written.
struct InventoryProblem: Error {
    let text: String

    init(_ text: String) { self.text = text }
    init(_ failure: StorageFailure) { text = "\(failure.reason) \(failure.detail)" }
}

/// One inventory that is due. Bound to its event loop.
///
/// That of a sharded bucket has a file for each shard. The node with the first keys stores an `InventoryPlan`. Every
/// node writes the pieces that begin in its shards, with a receipt for each, and the first one then writes the manifest.
struct InventoryList {
    /// Yields when the list was begun, in seconds since 1970, if it is complete now.
    typealias Completion = (Result<Int64?, InventoryProblem>) -> Void

    let loop: ProxyLoop
    let bucket: TableTarget
    let table: InventoryTable
    /// Of the bucket that gets the list.
    let destination: ContainerFacts
    /// The name of the plan, which is another for each day's list.
    let name: String

    /// Plans and receipts expire after this time, so that an abandoned list leaves nothing behind.
    private static let lifetimeSeconds: UInt64 = 7 * 86_400
    /// A list that takes longer is reported.
    private static let maxSeconds: Int64 = 86_400
    private static let page = 1000

    private var records: OwnObjects { OwnObjects(loop, container: "inventory", policy: 0) }
    private var now: Int64 { Timestamp(ticks: loop.timestamps.wallTicks()).seconds }

    /// Does this node's part.
    func advance(then: @escaping Completion) {
        guard let keys = bucket.shareKeys else { return then(.success(nil)) }
        guard bucket.share != nil else {
            let began = now
            return InventoryWrite.run(self, keys: keys) { $0.orFail(then) { describe([$0], began: began, then: then) } }
        }
        records.get(name, range: { 0..<$0 }) { result in
            result.mapError { InventoryProblem($0) }.orFail(then) { stored in
                if let plan = stored.flatMap({ InventoryPlan(stored: Array($0.readableBytesView)) }) {
                    return write(plan.pieces(beginningIn: keys)[...], of: plan) { result in
                        result.orFail(then) { keys.after.isEmpty ? finish(plan, then: then) : then(.success(nil)) }
                    }
                }
                if keys.after.isEmpty { begin(then: then) } else { then(.success(nil)) }
            }
        }
    }

    /// If two nodes do this at once, the later plan stands, and the receipts of the other are never read.
    private func begin(then: @escaping Completion) {
        ShardDirectory(loop, bucket).read { result in
            result.mapError { InventoryProblem($0) }.orFail(then) { layout in
                let plan = InventoryPlan(began: loop.timestamps.next(), layout, prefix: table.configuration.prefix)
                record(name, plan.stored) { then($0.map { nil }) }
            }
        }
    }

    private func write(
        _ pieces: ArraySlice<Int>, of plan: InventoryPlan, then: @escaping (Result<Void, InventoryProblem>) -> Void
    ) {
        guard let piece = pieces.first else { return then(.success(())) }
        let next = { loop.afterOthers { write(pieces.dropFirst(), of: plan, then: then) } }
        let prefix = plan.receipts(of: name) + "\(piece)/"
        records.list(prefix: prefix, after: "", limit: 1) { result in
            result.mapError { InventoryProblem($0) }.orFail(then) { receipts in
                guard receipts.isEmpty else { return next() }
                InventoryWrite.run(self, keys: plan.keys(of: piece)) { result in
                    result.orFail(then) { file in record(prefix + file.receipt, []) { $0.orFail(then, next) } }
                }
            }
        }
    }

    private func finish(
        _ plan: InventoryPlan, after marker: String = "", _ earlier: [Int: InventoryTable.File] = [:],
        then: @escaping Completion
    ) {
        let prefix = plan.receipts(of: name)
        records.list(prefix: prefix, after: marker, limit: Self.page) { result in
            result.mapError { InventoryProblem($0) }.orFail(then) { rows in
                var files = earlier
                for row in rows {
                    let parts = row.name.dropFirst(prefix.utf8.count).split(separator: UInt8(ascii: "/"))
                    guard parts.count == 2, let piece = parts[0].decimal else { continue }
                    files[Int(clamping: piece)] = InventoryTable.File(receipt: parts[1])
                }
                if let last = rows.last {
                    return finish(plan, after: String(decoding: last.name, as: UTF8.self), files, then: then)
                }
                let found = (0..<plan.count).compactMap { files[$0] }
                guard found.count == plan.count else {
                    guard now - plan.began.seconds > Self.maxSeconds else { return then(.success(nil)) }
                    let text = "\(plan.count - found.count) of its \(plan.count) files are missing after a day"
                    return then(.failure(InventoryProblem(text)))
                }
                describe(found, began: plan.began.seconds, then: then)
            }
        }
    }

    /// For a list that is complete, and noted as such.
    func removePlan() { if bucket.share != nil { records.remove(name) { _ in } } }

    private func record(_ name: String, _ body: [UInt8], then: @escaping (Result<Void, InventoryProblem>) -> Void) {
        records.find(name) { found in
            found.mapError { InventoryProblem($0) }.orFail(then) { target in
                let end = UInt64(clamping: now) + Self.lifetimeSeconds
                ObjectUpload.store(loop, target, body, type: "text/plain", deleteAt: end) { then(Result(problem: $0)) }
            }
        }
    }

    private func describe(_ files: [InventoryTable.File], began: Int64, then: @escaping Completion) {
        let manifest = table.manifest(files, began: began)
        let folder = table.place + InventoryTable.folder(began)
        func store(_ body: [UInt8], _ name: String, _ type: StaticString, _ next: @escaping () -> Void) {
            guard let target = destination.reportTarget(folder + name.utf8, loop) else {
                return then(.failure(InventoryProblem("the storage policy of the destination is not known")))
            }
            ObjectUpload.store(loop, target, body, type: type) { Result(problem: $0).orFail(then, next) }
        }
        store(manifest, "manifest.json", "application/json") {
            // Whoever waits for a list waits for this one.
            store(ByteText.hex(BodyDigest.md5(manifest)), "manifest.checksum", "text/plain") { then(.success(began)) }
        }
    }
}

extension Result<Void, InventoryProblem> {
    fileprivate init(problem: String?) { self = problem.map { .failure(InventoryProblem($0)) } ?? .success(()) }
}
