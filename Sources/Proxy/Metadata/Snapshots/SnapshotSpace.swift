import NIOCore
package import StorageWire

/// The bytes of a bucket's kept records, as the `snapshots` worker has last counted them.
///
/// Format: Documentation/formats/table-head.md.
package struct SnapshotSpace: Equatable, Sendable {
    /// What deleting all snapshots would free.
    package private(set) var total: Int64 = 0
    /// By snapshot number, what no other snapshot sees.
    private var exclusive: [UInt64: Int64] = [:]

    static let item = Array("s3-snapshot-space".utf8)
    private static let version: UInt8 = 1
    /// Sums stay below it, whatever the rows say.
    private static let maxBytes = Int64.max / 2

    init() {}

    /// Empty if nothing has been counted.
    package init(of head: TableHead) {
        var reader = WireReader(ByteBuffer(bytes: head.storedItem(Self.item) ?? []))
        guard (try? reader.integer(UInt8.self)) == Self.version, let total = try? reader.integer(Int64.self) else {
            return
        }
        self.total = total
        while let number = try? reader.integer(UInt64.self), let bytes = try? reader.integer(Int64.self) {
            exclusive[number] = bytes
        }
    }

    /// What deleting only this snapshot would free.
    package func bytes(of number: UInt64) -> Int64 { exclusive[number] ?? 0 }

    /// Counts a kept record.
    ///
    /// - Parameter number: of the snapshot that sees it, if only one does.
    mutating func add(_ bytes: Int64, seenOnlyBy number: UInt64?) {
        let bytes = min(bytes, Self.maxBytes - total)
        guard bytes > 0 else { return }
        total += bytes
        if let number { exclusive[number, default: 0] += bytes }
    }

    var header: ObjectHead.Header {
        guard total > 0 else { return ObjectHead.Header(name: Self.item, value: []) }
        var buffer = ByteBuffer()
        buffer.writeMultipleIntegers(Self.version, total)
        for (number, bytes) in exclusive.sorted(by: { $0.key < $1.key }) { buffer.writeMultipleIntegers(number, bytes) }
        return ObjectHead.Header(name: Self.item, value: Array(buffer.readableBytesView))
    }
}
