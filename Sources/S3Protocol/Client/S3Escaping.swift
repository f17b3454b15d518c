internal import Access

/// A query parameter whose value is not yet percent-encoded.
package typealias S3Parameter = (name: String, value: [UInt8])

/// The percent-encoding of requests to an S3 endpoint, in the form that Signature Version 4 signs.
package enum S3Escaping {
    /// Keeps slashes.
    package static func path(_ bytes: [UInt8]) -> String {
        String(decoding: PercentEncoding.encoded(bytes), as: UTF8.self)
    }

    /// For a value in a query, or a tag.
    package static func component(_ bytes: [UInt8]) -> String {
        String(decoding: PercentEncoding.encoded(bytes, keepsSlashes: false), as: UTF8.self)
    }

    /// In the given order, without the question mark.
    package static func query(_ parameters: [S3Parameter]) -> String {
        parameters.map { "\($0.name)=\(component($0.value))" }.joined(separator: "&")
    }

    /// Decodes a name of a listing with `encoding-type=url`, in which a plus is a space. `nil` for a broken escape.
    package static func decoded(_ text: [UInt8]) -> [UInt8]? { PercentEncoding.strictlyDecoded(query: text) }

    static func isLetterOrDigit(_ byte: UInt8) -> Bool { (byte | 32) &- 97 < 26 || byte &- 48 < 10 }
}
