internal import Access
internal import HTTPServer
import Proxy
internal import S3Protocol

/// What makes a URL let whoever has it do one thing with one object, or with all below a prefix, for a while.
///
///     ?temp_url_sig=732f…&temp_url_expires=1512508563&temp_url_prefix=photos/&temp_url_ip_range=10.0.0.0/8
struct TemporaryURL: Equatable {
    private var signature: KeyedSignature
    /// Seconds since the epoch.
    private(set) var expires: UInt64
    private(set) var prefix: [UInt8]?
    private var addresses: [UInt8]?
    private var filename: [UInt8]?
    private var isInline: Bool

    static let invalid = OperationError(.unauthenticated, "401 Unauthorized: Temp URL invalid\n")
    static let methods: [StaticString] = ["GET", "HEAD", "PUT", "POST", "DELETE"]
    /// They would point to what the URL gives no access to.
    static let forbiddenHeaders: [StaticString] = ["x-object-manifest", "x-symlink-target", "x-copy-from"]

    /// Whether somebody means a URL to be such a one.
    static func isMeant(by parameters: QueryParameters) -> Bool {
        parameters.contains("temp_url_sig") || parameters.contains("temp_url_expires")
    }

    /// - Parameter now: seconds since the epoch.
    /// - Throws: 401 for what is no signature, is over, or does not hold for this client.
    init(_ parameters: QueryParameters, now: UInt64, client: String?) throws(OperationError) {
        guard let text = parameters.value(of: "temp_url_sig"), let signature = KeyedSignature(text),
            let expires = parameters.value(of: "temp_url_expires").flatMap(Self.moment), expires >= now
        else { throw Self.invalid }
        self.signature = signature
        self.expires = expires
        prefix = parameters.value(of: "temp_url_prefix").map { Array($0) }
        addresses = parameters.value(of: "temp_url_ip_range").flatMap { $0.isEmpty ? nil : Array($0) }
        filename = parameters.value(of: "filename").flatMap { $0.isEmpty ? nil : Array($0) }
        isInline = parameters.contains("inline")
        if let addresses {
            guard let range = AddressRange(String(decoding: addresses, as: UTF8.self)), let client,
                range.contains(client)
            else { throw Self.invalid }
        }
    }

    /// Seconds, or `2017-12-05T21:16:03Z` in any zone.
    private static func moment(_ text: ArraySlice<UInt8>) -> UInt64? {
        if let seconds = text.decimal { return seconds }
        // A day alone does not say when in it the URL expires.
        return text.count > 10 ? S3Date.seconds(Array(text)).map { UInt64(clamping: $0) } : nil
    }

    /// Whether somebody who has `key` lets this be done. What may be read, written or changed may be looked at too.
    func isSigned(by key: [UInt8], method: HTTPMethod, _ name: ObjectName) -> Bool {
        let methods: [String] =
            switch method {
            case .head: ["HEAD", "GET", "POST", "PUT"]
            case .get: ["GET"]
            case .put: ["PUT"]
            case .post: ["POST"]
            case .delete: ["DELETE"]
            default: []
            }
        if let prefix, !name.object.starts(with: prefix) { return false }
        var path = Array((prefix == nil ? "/v1/" : "prefix:/v1/").utf8) + name.account
        path += [UInt8(ascii: "/")] + name.container + [UInt8(ascii: "/")] + (prefix ?? name.object)
        return methods.contains { method in
            var message: [UInt8] = addresses.map { Array("ip=".utf8) + $0 + [10] } ?? []
            message += Array("\(method)\n\(expires)\n".utf8) + path
            return signature.digest.verify(signature.code, of: message, key: key)
        }
    }

    /// Value of `Content-Disposition`: browsers shall save the object, unless the URL says otherwise.
    ///
    /// - Parameter stored: what the object has.
    func disposition(of object: [UInt8], stored: [UInt8]?) -> [UInt8] {
        if isInline, filename == nil { return Array("inline".utf8) }
        if let filename { return Self.disposition(isInline ? "inline" : "attachment", filename) }
        if let stored { return stored }
        let end = object.lastIndex { $0 != UInt8(ascii: "/") }.map { $0 + 1 } ?? 0
        let name = object[..<end].split(separator: UInt8(ascii: "/")).last.map { Array($0) } ?? []
        return Self.disposition("attachment", name)
    }

    /// RFC 6266 with both forms of the name.
    private static func disposition(_ type: String, _ filename: [UInt8]) -> [UInt8] {
        let words = filename.split(separator: 32, omittingEmptySubsequences: false).map { PercentEncoding.encoded($0) }
        let plain = [UInt8](words.joined(separator: [32]))
        return Array("\(type); filename=\"".utf8) + plain + Array("\"; filename*=UTF-8''".utf8)
            + PercentEncoding.encoded(filename)
    }

    /// Metadata that is for owners only, unless it says that it is public.
    static func hides(_ name: [UInt8]) -> Bool {
        name.hasPrefixIgnoringCase("x-object-meta-") && !name.hasPrefixIgnoringCase("x-object-meta-public-")
    }
}
