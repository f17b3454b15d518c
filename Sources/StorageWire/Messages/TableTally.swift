package import NIOCore

/// The sums of one replica's live rows by class: the body of the reply to `ShardRequest.tally`.
package struct TableTally: Equatable, Sendable {
    package struct Entry: Equatable, Sendable {
        package var key: UInt16
        package var rows: Int64
        package var bytes: Int64
        package var otherBytes: Int64

        package init(key: UInt16, rows: Int64, bytes: Int64, otherBytes: Int64) {
            self.key = key
            self.rows = rows
            self.bytes = bytes
            self.otherBytes = otherBytes
        }
    }

    /// As in `TableReply`.
    package var digest: UInt64
    package var lastChange: Timestamp
    /// If not, the replica has counted some more rows, and does so again for each request.
    package var isComplete: Bool
    package var entries: [Entry]

    package init(digest: UInt64, lastChange: Timestamp, isComplete: Bool, entries: [Entry]) {
        self.digest = digest
        self.lastChange = lastChange
        self.isComplete = isComplete
        self.entries = entries
    }

    package func encoded() -> ByteBuffer {
        var buffer = ByteBuffer()
        buffer.writeMultipleIntegers(digest, lastChange.rawValue, UInt8(isComplete ? 1 : 0))
        for entry in entries { buffer.writeMultipleIntegers(entry.key, entry.rows, entry.bytes, entry.otherBytes) }
        return buffer
    }

    package init(decoding buffer: ByteBuffer) throws(WireError) {
        var reader = WireReader(buffer)
        digest = try reader.integer()
        lastChange = Timestamp(rawValue: try reader.integer())
        isComplete = try reader.flag()
        entries = []
        while reader.remaining > 0 {
            entries.append(
                Entry(
                    key: try reader.integer(), rows: try reader.integer(), bytes: try reader.integer(),
                    otherBytes: try reader.integer()))
        }
    }
}
