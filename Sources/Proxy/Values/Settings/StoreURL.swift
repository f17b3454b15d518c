import Access
import HTTPClient

/// Where another store is reached, or a container in it: `https://storage.example.com:8080/v1/AUTH_photos/cats`.
struct StoreURL: Hashable, Sendable {
    var isEncrypted: Bool
    /// In lower case, and without the brackets of an IPv6 address.
    var host: String
    var port: Int
    /// Percent-encoded as in signatures, without a slash at the end.
    var path: [UInt8]

    /// - Throws: 400 with OpenStack Swift's sentence for `X-Container-Sync-To`.
    init(_ text: some Collection<UInt8>) throws(OperationError) {
        let text = Array(text)
        let colon = text.firstIndex(of: UInt8(ascii: ":")) ?? 0
        let scheme = String(decoding: text[..<colon], as: UTF8.self).lowercased()
        guard scheme == "http" || scheme == "https", text[colon...].starts(with: "://".utf8) else {
            throw OperationError(
                .invalid, "Invalid scheme '\(scheme)' in X-Container-Sync-To, must be \"//\", \"http\", or \"https\".")
        }
        isEncrypted = scheme == "https"
        let rest = text[(colon + 3)...]
        guard !rest.contains(where: { [UInt8(ascii: ";"), UInt8(ascii: "?"), UInt8(ascii: "#")].contains($0) }) else {
            throw OperationError(.invalid, "Params, queries, and fragments not allowed in X-Container-Sync-To")
        }
        let slash = UInt8(ascii: "/")
        let place = rest.firstIndex(of: slash) ?? rest.endIndex
        let last = rest[place...].lastIndex { $0 != slash }
        guard let last else { throw OperationError(.invalid, "Path required in X-Container-Sync-To") }
        path = PercentEncoding.encoded(PercentEncoding.decoded(rest[place...last]))
        guard let (host, port) = Self.authority(rest[..<place]) else {
            throw Self.invalid(host: String(decoding: rest[..<place], as: UTF8.self))
        }
        self.host = host
        self.port = port ?? (isEncrypted ? 443 : 80)
    }

    static func invalid(host: String) -> OperationError {
        OperationError(.invalid, "Invalid host '\(host)' in X-Container-Sync-To")
    }

    /// `host:port` or `[address]:port`. A user before an `@` is not taken, so that nobody mistakes it for the host.
    private static func authority(_ text: ArraySlice<UInt8>) -> (host: String, port: Int?)? {
        var host = text
        var port: Int?
        let isAddress = text.first == UInt8(ascii: "[")
        let end =
            isAddress ? text.firstIndex(of: UInt8(ascii: "]")).map { $0 + 1 } : text.firstIndex(of: UInt8(ascii: ":"))
        if isAddress, end == nil { return nil }
        if let end, end < text.endIndex {
            guard text[end] == UInt8(ascii: ":"), let number = text[(end + 1)...].decimal, (1...65535).contains(number)
            else { return nil }
            port = Int(number)
            host = text[..<end]
        }
        if isAddress { host = host.dropFirst().dropLast() }
        let isName = host.allSatisfy { byte in
            ASCII.isLetter(byte) || ASCII.isDigit(byte) || byte == UInt8(ascii: "-") || byte == UInt8(ascii: ".")
                || byte == UInt8(ascii: "_") || isAddress && byte == UInt8(ascii: ":")
        }
        guard !host.isEmpty, host.count <= HTTPURL.maxHostLength, isName else { return nil }
        return (String(decoding: host, as: UTF8.self).lowercased(), port)
    }

    /// What is below this path.
    func appending(_ names: [UInt8]) -> StoreURL {
        var url = self
        url.path += [UInt8(ascii: "/")] + PercentEncoding.encoded(names)
        return url
    }

    /// Value of `Host`.
    var authority: String {
        let name = host.contains(":") ? "[\(host)]" : host
        return port == (isEncrypted ? 443 : 80) ? name : "\(name):\(port)"
    }
}
