/// Where one `ListingEntry` is in an encoded page, so that pages can be compared without decoding them.
package struct ListingSpan: Sendable {
    /// The whole entry.
    package let bytes: Range<Int>
    package let name: Range<Int>
    /// For a subdirectory, the rest of the name of a live row in it. Empty for a row.
    package let evidence: Range<Int>
    /// `nil` for a subdirectory.
    package let timestamp: Timestamp?

    /// A row's timestamp, policy, bytes and count.
    private static let fixedRowBytes = 25

    /// The entries of a page; `nil` unless all are live rows, or subdirectories with evidence.
    package static func all(in page: UnsafeRawBufferPointer) -> [ListingSpan]? {
        var spans: [ListingSpan] = []
        var start = 0
        while start < page.count {
            let isRow = page[start] == 1
            guard isRow || page[start] == 3, let name = page.shortField(at: start + 1),
                let last = page.shortField(at: name.upperBound + (isRow ? fixedRowBytes : 0))
            else { return nil }
            let time = isRow ? page.loadUnaligned(fromByteOffset: name.upperBound, as: UInt64.self).bigEndian : nil
            spans.append(
                ListingSpan(
                    bytes: start..<last.upperBound, name: name, evidence: isRow ? 0..<0 : last,
                    timestamp: time.map { Timestamp(rawValue: $0) }))
            start = last.upperBound
        }
        return spans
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
