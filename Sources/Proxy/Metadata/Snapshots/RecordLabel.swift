import NIOCore
package import StorageWire

/// What snapshots add to the end of a stored content type, where the record's row shows it too.
///
///     image/jpeg;swift_epoch=3
///     image/jpeg;swift_kept=81,2946…,2946…,0;swift_epoch=3
///     application/x-whiteout;swift_whiteout=1;swift_epoch=3
///
/// `Records` adds it to every head that it writes, and removes it from every head that it reads. `StoredType` ignores
/// it, so no copy inherits it.
package struct RecordLabel: Equatable, Sendable {
    /// What the original of a kept record had, and the copy has not.
    package struct Kept: Equatable, Sendable {
        package let size: Int64
        package let timestamp: Timestamp
        package let dataTimestamp: Timestamp
        package let deleteAt: Int64
    }

    /// The bucket's epoch when the record was last written or changed.
    package private(set) var epoch: UInt64 = 0
    package private(set) var kept: Kept?
    /// Whether the record only hides that of the bucket's base.
    package private(set) var isWhiteout = false
    /// The bytes that it takes at the end of the content type that it was read from.
    private(set) var length = 0

    /// The content type of a whiteout, without its label.
    static let whiteout = Array("application/x-whiteout;swift_whiteout=1".utf8)
    private static let epochStart = Array(";swift_epoch=".utf8)
    private static let keptStart = Array(";swift_kept=".utf8)
    private static let comma = UInt8(ascii: ",")

    init(epoch: UInt64, kept: Kept? = nil) { (self.epoch, self.kept) = (epoch, kept) }

    package init(in stored: [UInt8]) { self = stored.withUnsafeBytes { Self(in: $0) } }

    /// Takes no allocation, unless the record is a kept one.
    package init(in stored: UnsafeRawBufferPointer) {
        var rest = stored[...]
        // A label ends in a digit, and most content types do not.
        guard let last = rest.last, ASCII.isDigit(last) else { return }
        if let (start, value) = Self.lastParameter(Self.epochStart, in: rest), let number = value.decimal {
            (epoch, rest) = (number, rest[..<start])
        }
        if let (start, value) = Self.lastParameter(Self.keptStart, in: rest) {
            let numbers = value.split(separator: Self.comma).compactMap(\.decimal)
            if numbers.count == 4 {
                kept = Kept(
                    size: Int64(clamping: numbers[0]), timestamp: Timestamp(rawValue: numbers[1]),
                    dataTimestamp: Timestamp(rawValue: numbers[2]), deleteAt: Int64(clamping: numbers[3]))
                rest = rest[..<start]
            }
        }
        isWhiteout = rest.elementsEqual(Self.whiteout)
        length = stored.count - rest.count
    }

    /// The label in an encoded `ObjectHead`, without decoding that.
    init(inHead encoded: ByteBuffer) {
        self = encoded.withUnsafeReadableBytes { head in
            // The content type follows 17 bytes of numbers, the ETag and three names, each with its length.
            var field = 17..<17
            for _ in 0..<5 {
                let start = field.upperBound + 2
                guard start <= head.count else { return RecordLabel(epoch: 0) }
                field = start..<start + Int(head[start - 2]) << 8 + Int(head[start - 1])
            }
            guard field.upperBound <= head.count else { return RecordLabel(epoch: 0) }
            return RecordLabel(in: UnsafeRawBufferPointer(rebasing: head[field]))
        }
    }

    private static func lastParameter(_ name: [UInt8], in text: Slice<UnsafeRawBufferPointer>)
        -> (start: Int, value: Slice<UnsafeRawBufferPointer>)?
    {
        guard let start = text.lastIndex(of: UInt8(ascii: ";")), text[start...].starts(with: name) else { return nil }
        return (start, text[(start + name.count)...])
    }

    /// A stored content type without its label.
    package static func removed(from stored: [UInt8]) -> [UInt8] {
        let length = RecordLabel(in: stored).length
        return length == 0 ? stored : stored.dropLast(length)
    }

    /// A stored content type with this label in place of its own.
    func added(to stored: [UInt8]) -> [UInt8] {
        var text = Self.removed(from: stored)
        if let kept {
            let numbers = [
                UInt64(clamping: kept.size), kept.timestamp.rawValue, kept.dataTimestamp.rawValue,
                UInt64(clamping: kept.deleteAt),
            ]
            text += Self.keptStart
            text += numbers.map { String($0) }.joined(separator: ",").utf8
        }
        if epoch > 0 {
            text += Self.epochStart
            text += String(epoch).utf8
        }
        return text
    }
}

extension ObjectHead {
    /// Only of a head that has not come through `Records`.
    package var label: RecordLabel { RecordLabel(in: contentType) }

    func with(label: RecordLabel) -> ObjectHead {
        var head = self
        head.contentType = label.added(to: contentType)
        return head
    }

    /// The head as features see it: without a label, and for a kept record with the original's name, size and expiry.
    package var unlabeled: ObjectHead {
        var head = self
        if let kept = label.kept, let name = KeptName.split(object)?.name {
            (head.object, head.size, head.deleteAt) = (name, kept.size, kept.deleteAt)
        }
        head.contentType = RecordLabel.removed(from: contentType)
        return head
    }
}

extension TableRow {
    package var label: RecordLabel {
        value.withUnsafeReadableBytes { ObjectRowValue.contentType(in: $0).map { RecordLabel(in: $0) } }
            ?? RecordLabel(epoch: 0)
    }

    /// The row without a label. For a kept record, it is the row that the original had.
    package var unlabeled: TableRow {
        let label = label
        guard label.length > 0, var decoded = try? ObjectRowValue(decoding: value) else { return self }
        var row = self
        decoded.contentType.removeLast(label.length)
        row.value = decoded.encoded()
        if let kept = label.kept, let original = KeptName.split(name)?.name {
            (row.name, row.timestamp, row.bytes) = (original, kept.timestamp, kept.size)
            row.count = TableRow.count(ofObject: original)
        }
        return row
    }
}
