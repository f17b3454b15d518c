import Access
import NIOCore
import Ring
import S3Protocol
import StorageWire

/// One inventory that is due. Bound to its event loop.
///
/// That of a sharded bucket has a file for each shard. The node with the first keys stores an `InventoryPlan`. Every
/// node writes the pieces that begin in its shards, with a receipt for each, and the first one then writes the manifest.
struct InventoryList {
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

    /// Does this node's part. If the list is complete now, it returns when it was begun, in seconds since 1970.
    func advance() async throws(OperationError) -> Int64? {
        guard let keys = bucket.shareKeys else { return nil }
        guard bucket.share != nil else {
            let began = now
            try await writeManifest([InventoryWrite(self, keys: keys).run()], began: began)
            return began
        }
        let hasFirstKeys = keys.after.isEmpty
        let stored = try await records.get(name, range: { 0..<$0 })
        guard let plan = stored.flatMap({ InventoryPlan(stored: Array($0.readableBytesView)) }) else {
            if hasFirstKeys { try await storePlan() }
            return nil
        }
        for piece in plan.pieces(beginningIn: keys) {
            try await write(piece, of: plan)
            await loop.yield()
        }
        guard hasFirstKeys, let files = try await completedFiles(of: plan) else { return nil }
        try await writeManifest(files, began: plan.began.seconds)
        return plan.began.seconds
    }

    /// Begins to remove the plan of a list that is complete, and noted as such.
    func removePlan() {
        guard bucket.share != nil else { return }
        loop.executor.spawn { try? await records.remove(name) }
    }

    /// If two nodes do this at once, the later plan stands, and the receipts of the other are never read.
    private func storePlan() async throws(OperationError) {
        let layout = try await loop.replicas.shards.layout(of: bucket)
        let plan = InventoryPlan(began: loop.timestamps.next(), layout, prefix: table.configuration.prefix)
        try await record(name, plan.stored)
    }

    /// Writes a piece's file and its receipt, unless it has one.
    private func write(_ piece: Int, of plan: InventoryPlan) async throws(OperationError) {
        let prefix = plan.receipts(of: name) + "\(piece)/"
        guard try await records.list(prefix: prefix, after: "", limit: 1).isEmpty else { return }
        let file = try await InventoryWrite(self, keys: plan.keys(of: piece)).run()
        try await record(prefix + file.receipt, [])
    }

    /// The files of all pieces; `nil` while a receipt is missing.
    private func completedFiles(of plan: InventoryPlan) async throws(OperationError) -> [InventoryTable.File]? {
        let prefix = plan.receipts(of: name)
        var files: [Int: InventoryTable.File] = [:]
        var next: String? = ""
        while let marker = next {
            let rows = try await records.list(prefix: prefix, after: marker, limit: Self.page)
            for row in rows {
                let parts = row.name.dropFirst(prefix.utf8.count).split(separator: UInt8(ascii: "/"))
                guard parts.count == 2, let piece = parts[0].decimal else { continue }
                files[Int(clamping: piece)] = InventoryTable.File(receipt: parts[1])
            }
            next = rows.last.map { String(decoding: $0.name, as: UTF8.self) }
        }
        let found = (0..<plan.count).compactMap { files[$0] }
        if found.count == plan.count { return found }
        guard now - plan.began.seconds > Self.maxSeconds else { return nil }
        throw OperationError(
            .unavailable, "\(plan.count - found.count) of its \(plan.count) files are missing after a day")
    }

    private func record(_ name: String, _ body: [UInt8]) async throws(OperationError) {
        let plan = WritePlan(try await records.find(name))
        let end = UInt64(clamping: now) + Self.lifetimeSeconds
        _ = try await ObjectWrite.put(
            loop, ByteBuffer(bytes: body), plan, ObjectMetadata(contentType: Array("text/plain".utf8), deleteAt: end))
    }

    private func writeManifest(_ files: [InventoryTable.File], began: Int64) async throws(OperationError) {
        let manifest = table.manifest(files, began: began)
        let folder = table.place + InventoryTable.folder(began)
        try await deliver(manifest, as: folder + "manifest.json".utf8, type: "application/json")
        // The checksum comes last, because consumers take it as the sign that the list is complete.
        try await deliver(
            ByteText.hex(BodyDigest.md5(manifest)), as: folder + "manifest.checksum".utf8, type: "text/plain")
    }

    private func deliver(_ body: [UInt8], as name: [UInt8], type: String) async throws(OperationError) {
        _ = try await ObjectWrite.put(
            loop, ByteBuffer(bytes: body), destinationPlan(for: name), ObjectMetadata(contentType: Array(type.utf8)))
    }

    func destinationPlan(for name: [UInt8]) throws(OperationError) -> WritePlan {
        guard let plan = destination.reportPlan(name, loop) else {
            throw OperationError(.unavailable, "the storage policy of the destination is not known")
        }
        return plan
    }
}
