package import StorageWire

/// The names of what belongs to uploads in parts, beside the other objects of their container: no client can give a name with a zero byte, and all of them come
/// before those of versions (`VersionName`).
///
///     ␀␀u photos/cat.jpg ␀ 6f1b…       an upload that has begun, with the metadata that the object is to have
///     ␀␀p 6f1b… ␀ 00001                 its first part, as the store has copied it
///     ␀␀p 6f1b… ␀ 00001 . 3w5e…         the same as a client has sent it, once
///     ␀␀p 6f1b… ␀ 00001 ␀ 2             the same where it is kept in another storage policy than its container's
///     ␀␀p 6f1b… ␀ 00001 ␀ 2 . 3w5e…     the same as a client has sent it there
package enum UploadName {
    /// Above all of them, below those of versions.
    static let end: [UInt8] = [0, 1]
    /// What the names of uploads begin with, of parts, and of uploads that have become objects.
    package static let uploads: [UInt8] = [0, 0, UInt8(ascii: "u")]
    package static let parts: [UInt8] = [0, 0, UInt8(ascii: "p")]
    static let completed: [UInt8] = [0, 0, UInt8(ascii: "c")]
    /// Characters of an upload's id.
    private static let idLength = 32

    package static func upload(_ key: [UInt8], _ id: [UInt8]) -> [UInt8] { uploads + key + [0] + id }

    static func completed(_ key: [UInt8], _ id: [UInt8]) -> [UInt8] { completed + key + [0] + id }

    /// What the names of an upload's parts begin with.
    static func parts(of id: [UInt8]) -> [UInt8] { parts + id + [0] }

    static func part(_ number: Int, of id: [UInt8], in policy: UInt8? = nil) -> [UInt8] {
        let digits = Array(String(number).utf8)
        let name =
            parts(of: id) + Array(repeating: UInt8(ascii: "0"), count: max(0, numberLength - digits.count)) + digits
        return policy.map { name + [0] + Array(String($0).utf8) } ?? name
    }

    /// Each time that a client sends a part it has another name: one that comes late can't replace bytes of the finished object.
    package static func part(_ number: Int, of id: [UInt8], in policy: UInt8?, attempt: Timestamp) -> [UInt8] {
        part(number, of: id, in: policy) + Array(".\(String(attempt.rawValue, radix: 36))".utf8)
    }

    private static let numberLength = 5
    /// Bytes before the number of a part.
    private static let numberPlace = parts.count + idLength + 1

    /// The number of a part.
    package static func number(ofPart name: [UInt8]) -> Int? {
        name.dropFirst(numberPlace).prefix(numberLength).decimal.map { Int($0) }
    }

    /// The storage policy that an object is kept in whatever its container has; `nil` for all but such parts, and
    /// their kept records.
    static func policy(of name: [UInt8]) -> UInt8? {
        let end = numberPlace + numberLength
        guard name.first == 0, name.count > end + 1 else { return nil }
        if let kept = KeptName.split(name) { return policy(of: kept.name) }
        guard name.starts(with: parts), name[end] == 0 else { return nil }
        return name[(end + 1)...].prefix { $0 != UInt8(ascii: ".") }.decimal.flatMap { UInt8(exactly: $0) }
    }

    /// Key and id in the name of an upload, or of one that has become an object.
    package static func decode(_ name: [UInt8]) -> (key: [UInt8], id: [UInt8])? {
        let end = name.count - idLength - 1
        guard end > 3, name[end] == 0 else { return nil }
        return (Array(name[3..<end]), Array(name[(end + 1)...]))
    }

    /// Whether a client may have got this id from us.
    package static func isID(_ text: [UInt8]) -> Bool {
        text.count == idLength && text.allSatisfy { ASCII.hexValue($0) != nil }
    }
}
