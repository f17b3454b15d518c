/// The bytes that a header name consists of.
///
/// A name is a token (RFC 9110 5.1). As in OpenStack Swift, the user's part of a metadata name may also have bytes
/// outside ASCII: `X-Object-Meta-Größe`.
enum FieldName {
    private static let metadataPrefixes: [StaticString] = [
        "x-object-meta-", "x-container-meta-", "x-account-meta-", "x-remove-container-meta-", "x-remove-account-meta-",
    ]

    /// The number of bytes at the start of `text` that belong to a name.
    @inline(__always)
    static func length(in text: UnsafeRawBufferPointer) -> Int {
        var end = 0
        while end < text.count, CharacterClass.isToken(text[end]) { end += 1 }
        guard end < text.count, text[end] >= 128, isMetadata(text) else { return end }
        while end < text.count, text[end] >= 128 || CharacterClass.isToken(text[end]) { end += 1 }
        return end
    }

    private static func isMetadata(_ text: UnsafeRawBufferPointer) -> Bool {
        metadataPrefixes.contains { prefix in
            let wanted = UnsafeRawBufferPointer(start: prefix.utf8Start, count: prefix.utf8CodeUnitCount)
            return equalsIgnoringCase(UnsafeRawBufferPointer(rebasing: text.prefix(wanted.count)), wanted)
        }
    }
}
