import Encoding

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

    /// Decodes a name of a listing with `encoding-type=url`, in which a plus is a space.
    init?(urlEncoded text: [UInt8]) {
        var decoded: [UInt8] = []
        var rest = text[...]
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "%") {
                guard let high = rest.popFirst().flatMap(ByteText.hexValue),
                    let low = rest.popFirst().flatMap(ByteText.hexValue)
                else { return nil }
                decoded.append(high << 4 | low)
            } else {
                decoded.append(byte == UInt8(ascii: "+") ? UInt8(ascii: " ") : byte)
            }
        }
        bytes = decoded
    }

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

    /// The form that Signature Version 4 requires in a path or, with its slashes encoded too, in a query.
    func percentEncoded(keepingSlashes: Bool) -> String {
        var encoded: [UInt8] = []
        for byte in bytes {
            if byte.isLetterOrDigit || "-._~".utf8.contains(byte) || (keepingSlashes && byte == Self.slash) {
                encoded.append(byte)
            } else {
                encoded += ((byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)).utf8
            }
        }
        return encoded.text
    }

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
