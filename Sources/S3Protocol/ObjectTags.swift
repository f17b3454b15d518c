internal import Access

/// Tags of a bucket or an object: names and values that its owner gives it.
///
/// Source: Amazon S3 User Guide, "Categorizing your storage using tags".
package struct TagSet: Equatable, Sendable {
    package struct Tag: Equatable, Sendable {
        package var key: [UInt8]
        package var value: [UInt8]
    }

    package static let mostOfObject = 10
    package static let mostOfBucket = 50
    /// In characters.
    private static let longestKey = 128
    private static let longestValue = 256

    package private(set) var tags: [Tag]

    /// A `Tagging` document.
    package init(_ document: XMLElement?, most: Int) throws(S3Error) {
        guard let set = try XMLSchema.tagging.validate(document).child("TagSet") else {
            throw S3Error(.malformedXML)
        }
        try self.init(list: set, most: most)
    }

    /// An element with a `Tag` for each.
    package init(list: XMLElement, most: Int) throws(S3Error) {
        var tags: [Tag] = []
        for tag in list.all("Tag") {
            guard let key = tag.value(of: "Key"), let value = tag.value(of: "Value") else {
                throw S3Error(.malformedXML)
            }
            tags.append(Tag(key: key, value: value))
        }
        self.tags = tags
        try check(most: most)
    }

    /// The value of `x-amz-tagging`: a query string.
    package init(query: [UInt8], most: Int = mostOfObject) throws(S3Error) {
        tags = []
        for part in query.split(separator: UInt8(ascii: "&")) {
            let pair = part.split(separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false)
            guard let key = Self.decoded(pair[0]), let value = Self.decoded(pair.count > 1 ? pair[1] : []) else {
                throw S3Error(.invalidTag)
            }
            tags.append(Tag(key: key, value: value))
        }
        try check(most: most)
    }

    private func check(most: Int) throws(S3Error) {
        guard tags.count <= most else {
            throw S3Error(.invalidTag, "No more than \(most) tags are allowed")
        }
        for (index, tag) in tags.enumerated() {
            let (key, value) = (String(decoding: tag.key, as: UTF8.self), String(decoding: tag.value, as: UTF8.self))
            guard 1...Self.longestKey ~= key.unicodeScalars.count else {
                throw S3Error(.invalidTag, "The TagKey you have provided is invalid")
            }
            guard value.unicodeScalars.count <= Self.longestValue else {
                throw S3Error(.invalidTag, "The TagValue you have provided is invalid")
            }
            guard !tags[..<index].contains(where: { $0.key == tag.key }) else {
                throw S3Error(.invalidTag, "Cannot provide multiple Tags with the same key")
            }
        }
    }

    private static func decoded(_ text: ArraySlice<UInt8>) -> [UInt8]? {
        PercentEncoding.strictlyDecoded(query: text).flatMap { String(validating: $0, as: UTF8.self) == nil ? nil : $0 }
    }

    /// As a query string, which is also how it is stored.
    package var query: [UInt8] {
        func encoded(_ text: [UInt8]) -> [UInt8] {
            text.flatMap { byte in
                let isPlain = byte &- 48 < 10 || (byte | 32) &- 97 < 26 || [45, 46, 95, 126].contains(byte)
                return isPlain ? [byte] : [UInt8(ascii: "%")] + ByteText.hex([byte])
            }
        }
        return Array(
            tags.map { encoded($0.key) + [UInt8(ascii: "=")] + encoded($0.value) }.joined(
                separator: [UInt8(ascii: "&")]))
    }
}

extension XMLWriter {
    package mutating func add(_ tags: TagSet) {
        add("TagSet") { xml in
            for tag in tags.tags.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
                xml.add("Tag") { xml in
                    xml.add("Key", tag.key)
                    xml.add("Value", tag.value)
                }
            }
        }
    }
}
