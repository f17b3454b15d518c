/// An object's key, a prefix or a relative path.
///
/// It holds bytes, because `String` takes the composed and decomposed forms of an accent for the same name.
package struct ObjectKey: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let bytes: [UInt8]

    /// S3's limit, in bytes.
    static let maxLength = 1024
    static let slash = UInt8(ascii: "/")

    package init(_ text: String) { bytes = Array(text.utf8) }

    init(bytes: some Sequence<UInt8>) { self.bytes = Array(bytes) }

    package var description: String { bytes.text }
    package var isEmpty: Bool { bytes.isEmpty }
    /// Whether it is empty or ends with a slash.
    package var isFolder: Bool { isEmpty || bytes.last == Self.slash }
    /// Everything up to and including the last slash.
    package var parent: ObjectKey { ObjectKey(bytes: bytes.prefix((bytes.lastIndex(of: Self.slash) ?? -1) + 1)) }
    var lastComponent: ObjectKey { relative(to: parent) }
    var asFolder: ObjectKey { isFolder ? self : ObjectKey(bytes: bytes + [Self.slash]) }

    /// What follows `prefix`, with which this key must begin.
    package func relative(to prefix: ObjectKey) -> ObjectKey { ObjectKey(bytes: bytes.dropFirst(prefix.bytes.count)) }

    func starts(with prefix: ObjectKey) -> Bool { bytes.starts(with: prefix.bytes) }

    static func + (left: ObjectKey, right: ObjectKey) -> ObjectKey { ObjectKey(bytes: left.bytes + right.bytes) }

    package static func < (left: ObjectKey, right: ObjectKey) -> Bool {
        left.bytes.lexicographicallyPrecedes(right.bytes)
    }
}

extension UInt8 {
    var isLetterOrDigit: Bool { (self | 32) &- 97 < 26 || self &- 48 < 10 }
}

extension Collection<UInt8> {
    var text: String { String(decoding: self, as: UTF8.self) }
}
