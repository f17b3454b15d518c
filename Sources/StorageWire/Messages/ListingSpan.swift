/// Where one `ListingEntry` is in an encoded page, so that pages can be compared without decoding them.
package struct ListingSpan: Sendable {
    /// The whole entry.
    package let bytes: Range<Int>
    package let name: Range<Int>
    /// For a subdirectory, the rest of the name of a live row in it. Empty for a row.
    package let evidence: Range<Int>
    /// Of the row, or of the evidence. Empty if the entry has none.
    package let value: Range<Int>
    /// `nil` for a subdirectory.
    package let timestamp: Timestamp?
    package let isDeleted: Bool

    /// A row's timestamp, policy, bytes and count.
    private static let fixedRowBytes = 25

    /// The entries of a page; `nil` unless all are live rows, or subdirectories with evidence.
    package static func all(in page: UnsafeRawBufferPointer) -> [ListingSpan]? { all(in: page, kinds: [1, 3, 4]) }

    /// The entries of any page; `nil` if it cannot be read.
    package static func any(in page: UnsafeRawBufferPointer) -> [ListingSpan]? {
        all(in: page, kinds: [1, 0, 2, 3, 4])
    }

    private static func all(in page: UnsafeRawBufferPointer, kinds: [UInt8]) -> [ListingSpan]? {
        var spans: [ListingSpan] = []
        var start = 0
        while start < page.count {
            guard kinds.contains(page[start]), let span = ListingSpan(at: start, in: page) else { return nil }
            spans.append(span)
            start = span.bytes.upperBound
        }
        return spans
    }

    private init?(at start: Int, in page: UnsafeRawBufferPointer) {
        let kind = page[start]
        let isRow = kind == 1 || kind == 2
        guard let name = page.shortField(at: start + 1),
            let evidence = kind >= 3 ? page.shortField(at: name.upperBound) : name.upperBound..<name.upperBound
        else { return nil }
        let end = evidence.upperBound + (isRow ? Self.fixedRowBytes : 0)
        guard let value = isRow || kind == 4 ? page.shortField(at: end) : end..<end else { return nil }
        bytes = start..<value.upperBound
        self.name = name
        self.evidence = evidence
        self.value = value
        let time = isRow ? page.loadUnaligned(fromByteOffset: name.upperBound, as: UInt64.self).bigEndian : nil
        timestamp = time.map { Timestamp(rawValue: $0) }
        isDeleted = kind == 2
    }
}

extension UnsafeRawBufferPointer {
    /// The bytes of the field whose 16-bit length is at `offset`; `nil` if the buffer ends before it does.
    func shortField(at offset: Int) -> Range<Int>? {
        guard offset + 2 <= count else { return nil }
        let end = offset + 2 + (Int(self[offset]) << 8 | Int(self[offset + 1]))
        return end <= count ? (offset + 2)..<end : nil
    }
}
