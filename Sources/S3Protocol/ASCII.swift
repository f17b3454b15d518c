import Access
private import Glibc

/// Tests and conversions of ASCII text in bytes.
extension Collection<UInt8> {
    /// Whether these bytes are exactly `text`.
    func elementsEqual(_ text: StaticString) -> Bool {
        count == text.utf8CodeUnitCount && starts(with: text)
    }

    /// Whether these bytes begin with `text`.
    func starts(with text: StaticString) -> Bool {
        guard count >= text.utf8CodeUnitCount else { return false }
        return withContiguousStorageIfAvailable { bytes in
            bytes.baseAddress.map { memcmp($0, text.utf8Start, text.utf8CodeUnitCount) == 0 } ?? true
        } ?? text.withUTF8Buffer { starts(with: $0) }
    }

    /// With small letters instead of capital ones.
    var lowercased: [UInt8] { map { $0 &- 65 < 26 ? $0 | 32 : $0 } }
}

extension BidirectionalCollection<UInt8> {
    /// Without blanks and tabs at both ends.
    var trimmed: SubSequence { trimming { $0 == 32 || $0 == 9 } }
}

extension ArraySlice<UInt8> {
    /// What stands between separators; empty parts count. Unlike the standard library's `split` this calls nothing for each byte.
    func parts(separatedBy separator: UInt8) -> [ArraySlice<UInt8>] {
        var parts = [ArraySlice<UInt8>]()
        parts.reserveCapacity(8)
        var start = startIndex
        withUnsafeBytes { bytes in
            for offset in 0..<bytes.count where bytes[offset] == separator {
                parts.append(self[start..<startIndex + offset])
                start = startIndex + offset + 1
            }
        }
        parts.append(self[start...])
        return parts
    }
}
