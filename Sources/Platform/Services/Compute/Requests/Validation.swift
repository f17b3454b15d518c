import CCrypto
import Encoding
import Glibc
import PlatformKit

/// Limits on what clients send.
enum Validation {
    static let maxInteger = Int(Int32.max)
    static let maxTags = 50
    /// Of a dictionary that no quota limits.
    static let maxItems = 1000

    /// Printable, and without white space at either end.
    @discardableResult
    static func name(_ text: String, _ field: String = "name") throws -> String {
        guard let first = text.first, let last = text.last, !first.isWhitespace, !last.isWhitespace,
            !text.unicodeScalars.contains(where: { $0.properties.generalCategory == .control })
        else { throw Fault.invalid(field, "It must be printable, not empty, and not begin or end with a space.") }
        try length(text, field)
        return text
    }

    @discardableResult
    static func length(_ text: String?, _ field: String, max: Int = 255) throws -> String? {
        guard text?.unicodeScalars.count ?? 0 <= max else {
            throw Fault.invalid(field, "It has more than \(max) characters.")
        }
        return text
    }

    @discardableResult
    static func number(_ value: Int, _ field: String, min: Int = 0, max: Int = maxInteger) throws -> Int {
        guard (min...max).contains(value) else { throw Fault.invalid(field, "It must be from \(min) to \(max).") }
        return value
    }

    /// Whether a text has 1 to 255 ASCII letters, digits and characters of `others`.
    static func isWord(_ text: String, or others: String) -> Bool {
        (1...255).contains(text.utf8.count)
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) || others.contains($0) }
    }

    @discardableResult
    static func metadata(_ items: [String: String]?) throws -> [String: String] {
        guard items?.count ?? 0 <= maxItems else { throw Fault(403, "There can be at most \(maxItems) items.") }
        for (key, value) in items ?? [:] {
            guard isWord(key, or: "-_:. ") else {
                throw Fault.invalid("metadata", "Keys have 1 to 255 letters, digits, spaces and characters of '-_:.'.")
            }
            try length(value, key)
        }
        return items ?? [:]
    }

    static func tags(_ tags: [String]) throws -> [String] {
        guard tags.count <= maxTags else { throw Fault.invalid("tags", "There can be at most \(maxTags).") }
        return try Set(tags).sorted().compactMap { try tag($0) }
    }

    static func tag(_ tag: String?) throws -> String? {
        guard let tag else { return nil }
        guard !tag.isEmpty, !tag.utf8.contains(where: { "/,".utf8.contains($0) }) else {
            throw Fault.invalid("tag", "It must not be empty or contain '/' or ','.")
        }
        return try length(tag, "tag", max: 60)
    }

    @discardableResult
    static func uuid(_ text: String, _ field: String) throws -> String {
        guard UUIDText.isOne(text) else { throw Fault.invalid(field, "It is not a UUID.") }
        return text.lowercased()
    }

    /// An IP address of version 4 or 6, or of either, in its canonical form.
    static func address(_ text: String?, _ field: String, version: Int? = nil) throws -> String? {
        guard let text else { return nil }
        var bytes = in6_addr()
        let family = (version ?? (text.contains(":") ? 6 : 4)) == 6 ? AF_INET6 : AF_INET
        var canonical = [CChar](repeating: 0, count: Int(INET6_ADDRSTRLEN))
        guard inet_pton(family, text, &bytes) == 1,
            inet_ntop(family, &bytes, &canonical, socklen_t(INET6_ADDRSTRLEN)) != nil
        else { throw Fault.invalid(field, "It is not an IP address.") }
        return String(decoding: canonical.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }

    static func userData(_ text: String?) throws -> String? {
        guard let text = try length(text, "user_data", max: 65535) else { return nil }
        guard base64(text) != nil else { throw Fault.invalid("user_data", "It is not Base64.") }
        return text
    }

    /// Decodes Base64 that may be wrapped into lines.
    static func base64(_ text: String) -> [UInt8]? { ByteText.bytes(base64: text.utf8.filter { $0 != 10 && $0 != 13 }) }

    /// The password that the client has chosen, or a random one.
    static func password(_ given: String?) throws -> String {
        let letters = Array("23456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz")
        return try length(given, "adminPass") ?? String((0..<16).compactMap { _ in letters.randomElement() })
    }
}

extension String? {
    /// Clients send an empty string for an optional field that they have no value for.
    var nonEmpty: String? { self == "" ? nil : self }
}

/// A digest in hexadecimal. `algorithm` is libcrypto's name for it.
func hexDigest(_ algorithm: String, of bytes: [UInt8], separator: String = "") -> String {
    var digest = [UInt8](repeating: 0, count: 64)
    var count = 0
    EVP_Q_digest(nil, algorithm, nil, bytes, bytes.count, &digest, &count)
    return digest.prefix(count).map { String(decoding: ByteText.hex([$0]), as: UTF8.self) }.joined(separator: separator)
}

extension Validation {
    /// A DNS label, or several with dots between them.
    static func hostname(_ text: String, allowsDomain: Bool) throws -> String {
        let labels = text.split(separator: ".", omittingEmptySubsequences: false)
        let areValid = labels.allSatisfy { label in
            (1...63).contains(label.utf8.count) && label.first != "-" && label.last != "-"
                && label.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") }
        }
        guard areValid, text.utf8.count <= 255, labels.count == 1 || allowsDomain else {
            throw Fault.invalid(
                "hostname", "It must have 1 to 63 letters, digits and inner hyphens. From 2.94 on it can have a domain."
            )
        }
        return text
    }
}
