package import NIOCore

extension TableRow {
    /// The line of a container's listing that tells of an object.
    package init(object head: ObjectHead, policy: UInt8, timestamp: Timestamp) {
        self.init(
            name: head.object, timestamp: timestamp, deleted: false, policy: policy,
            bytes: Self.bytes(ofObject: head.object, size: head.size), count: Self.count(ofObject: head.object),
            value: ObjectRowValue(etag: head.etag, contentType: head.contentType).encoded())
    }

    /// The same by an encoded head, of which only what is listed is copied; `nil` when it can't be read.
    package init?(head encoded: ByteBuffer, policy: UInt8, timestamp: Timestamp) {
        let row = encoded.withUnsafeReadableBytes { bytes -> TableRow? in
            guard let places = ObjectHead.Places(bytes) else { return nil }
            // Both fields have the form that the row's value has.
            var value = ByteBufferAllocator().buffer(capacity: places.etag.count + places.contentType.count)
            value.writeBytes(UnsafeRawBufferPointer(rebasing: bytes[places.etag]))
            value.writeBytes(UnsafeRawBufferPointer(rebasing: bytes[places.contentType]))
            let name = [UInt8](UnsafeRawBufferPointer(rebasing: bytes[places.object.dropFirst(2)]))
            return TableRow(
                name: name, timestamp: timestamp, deleted: false, policy: policy,
                bytes: TableRow.bytes(ofObject: name, size: places.size), count: TableRow.count(ofObject: name),
                value: value)
        }
        guard let row else { return nil }
        self = row
    }

    /// What a name adds to the number of its container's objects. Those that no client can give, with a zero byte at the beginning, are names of what
    /// clients know as versions of other objects.
    package static func count(ofObject name: [UInt8]) -> Int64 { name.first == 0 ? 0 : 1 }

    /// What a record adds to its container's bytes: nothing, if it is only kept for snapshots.
    package static func bytes(ofObject name: [UInt8], size: Int64) -> Int64 {
        name.count > 3 && name[0] == 0 && name[1] == 0 && name[2] == UInt8(ascii: "k") ? 0 : size
    }

    /// The line that takes a deleted object out of its container's listing.
    package init(removed name: [UInt8], policy: UInt8, timestamp: Timestamp) {
        self.init(
            name: name, timestamp: timestamp, deleted: true, policy: policy, bytes: 0, count: 0, value: ByteBuffer())
    }
}

extension PutRow {
    /// - Parameter target: the container replica that is told.
    package init(_ row: TableRow, to target: RowTarget) {
        self.init(table: TableAddress(device: target.device, kind: .container, hash: target.container), row: row)
    }
}
