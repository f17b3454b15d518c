package import NIOCore

/// What an account's listing keeps of a container besides its sums.
package struct ContainerRowValue: Equatable, Sendable {
    /// When the container was made or last PUT.
    package var put: Timestamp

    package init(put: Timestamp) { self.put = put }

    package func encoded() -> ByteBuffer {
        var buffer = ByteBuffer()
        buffer.writeInteger(put.rawValue)
        return buffer
    }

    package init(decoding buffer: ByteBuffer) throws(WireError) {
        var reader = WireReader(buffer)
        put = Timestamp(rawValue: try reader.integer())
        try reader.expectEnd()
    }
}

extension TableRow {
    /// What an account lists of a container with this head and these sums, if the container is there, and that it is gone if not.
    package init(container head: TableHead, bytes: Int64, count: Int64, lastChange: Timestamp) {
        let isLive = head.isLive(rows: count) && !head.isUnlisted
        // A container that an object kept alive through its deletion is listed again, above the tombstone of that.
        let deleted = isLive && head.deleted > .never ? Timestamp(rawValue: head.deleted.rawValue + 1) : head.deleted
        self.init(
            name: head.container, timestamp: max(head.put, deleted, lastChange, head.unlistedSince ?? .never),
            deleted: !isLive, policy: head.policy, bytes: bytes, count: count,
            value: ContainerRowValue(put: head.put).encoded())
    }
}
