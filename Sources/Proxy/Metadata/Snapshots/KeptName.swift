/// The hidden names of records that were replaced or deleted while a snapshot saw them.
///
///     ␀␀k photos/cat.jpg ␀␁ 0000000000000003
///
/// The number, in hexadecimal, is the epoch in which the record was kept. Kept names sort like the original names, and
/// then by that number.
package enum KeptName {
    package static let prefix: [UInt8] = [0, 0, UInt8(ascii: "k")]
    /// Above all kept names.
    package static let end: [UInt8] = [0, 0, UInt8(ascii: "k") + 1]
    /// Below whatever follows where one stored name begins with another.
    private static let separator: [UInt8] = [0, 1]
    private static let digits = 16

    package static func encode(_ name: [UInt8], until: UInt64) -> [UInt8] {
        let number = String(until, radix: 16).utf8
        return prefix(of: name) + Array(repeating: UInt8(ascii: "0"), count: digits - number.count) + number
    }

    /// What all kept names of one record begin with.
    package static func prefix(of name: [UInt8]) -> [UInt8] { prefix + name + separator }

    package static func isOne(_ name: [UInt8]) -> Bool { name.starts(with: prefix) }

    /// `nil` for any other name.
    package static func split(_ kept: [UInt8]) -> (name: [UInt8], until: UInt64)? {
        let end = kept.count - digits - separator.count
        guard end > prefix.count, isOne(kept), kept[end...].starts(with: separator),
            let until = UInt64(String(decoding: kept.suffix(digits), as: UTF8.self), radix: 16)
        else { return nil }
        return (Array(kept[prefix.count..<end]), until)
    }

    /// Whether snapshots and forks include the record: keys, versions and what belongs to uploads. Queued events,
    /// backlogs, receipts and kept records belong to the live bucket alone.
    package static func isFrozen(_ name: [UInt8]) -> Bool {
        guard name.count > 1, name[0] == 0, name[1] == 0 else { return !name.isEmpty }
        return name.starts(with: UploadName.parts) || name.starts(with: UploadName.uploads)
            || name.starts(with: UploadName.completed)
    }
}
