import Access
package import Proxy

/// The other end of a server-side copy, named by a header.
extension ObjectName {
    /// Where a COPY goes: `Destination: container/object` and perhaps `Destination-Account`.
    /// - Parameter account: of the request, the default.
    package static func destination(
        _ headers: some HeaderFields, account: [UInt8], constraints: Constraints
    ) throws(OperationError) -> ObjectName {
        guard let value = headers.value(of: "destination"), !value.isEmpty else {
            throw OperationError(.preconditionFailed, "Destination header required")
        }
        return try ObjectName(
            value, header: "Destination", example: "<container name>/<object name>",
            account: headers.value(of: "destination-account"), default: account, constraints: constraints)
    }

    /// Where a PUT copies from: `X-Copy-From: container/object` and perhaps `X-Copy-From-Account`. Nil for a plain PUT.
    package static func source(
        _ headers: some HeaderFields, account: [UInt8], constraints: Constraints
    ) throws(OperationError) -> ObjectName? {
        guard let value = headers.value(of: "x-copy-from") else { return nil }
        if let length = headers.value(of: "content-length"), length.trimmed.decimal != 0 {
            throw OperationError(.invalid, "Copy requests require a zero byte body")
        }
        return try ObjectName(
            value, header: "X-Copy-From", example: "<container name>/<object name>",
            account: headers.value(of: "x-copy-from-account"), default: account, constraints: constraints)
    }

    /// Where a symbolic link leads: `X-Symlink-Target: container/object` and perhaps `X-Symlink-Target-Account`.
    static func linkTarget(
        _ headers: some HeaderFields, account: [UInt8], constraints: Constraints
    ) throws(OperationError) -> ObjectName {
        let value = headers.value(of: "x-symlink-target") ?? []
        let example = "<container name>/<object name>"
        guard PercentEncoding.decoded(value).first != UInt8(ascii: "/") else {
            throw OperationError(.preconditionFailed, "X-Symlink-Target header must be of the form \(example)")
        }
        return try ObjectName(
            value, header: "X-Symlink-Target", example: example,
            account: headers.value(of: "x-symlink-target-account"), default: account, constraints: constraints)
    }

    private init(
        _ value: [UInt8], header: String, example: String, account: [UInt8]?, default: [UInt8],
        constraints: Constraints
    ) throws(OperationError) {
        let path = PercentEncoding.decoded(value.prefix { $0 != UInt8(ascii: "?") })
        guard path.isUTF8, !path.contains(0) else {
            throw OperationError(.preconditionFailed, "Invalid UTF8 or contains NULL")
        }
        let slash = UInt8(ascii: "/")
        let parts = (path.first == slash ? path.dropFirst() : path[...]).split(
            separator: slash, maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2, !parts[0].isEmpty, !parts[1].isEmpty else {
            throw OperationError(.preconditionFailed, "\(header) header must be of the form \(example)")
        }
        let account = try account.map { text throws(OperationError) in try Self.account(text) } ?? `default`
        self.init(account: account, container: Array(parts[0]), object: Array(parts[1]))
        guard container.count <= constraints.maxContainerNameLength, object.count <= constraints.maxObjectNameLength,
            self.account.count <= constraints.maxAccountNameLength
        else { throw OperationError(.invalid, "Name in \(header) header is too long") }
    }

    private static func account(_ value: [UInt8]) throws(OperationError) -> [UInt8] {
        let account = PercentEncoding.decoded(value)
        guard !account.isEmpty else { throw OperationError(.preconditionFailed, "Account name cannot be empty") }
        guard !account.contains(UInt8(ascii: "/")) else {
            throw OperationError(.preconditionFailed, "Account name cannot contain slashes")
        }
        guard account.isUTF8, !account.contains(0) else {
            throw OperationError(.preconditionFailed, "Invalid UTF8 or contains NULL")
        }
        return account
    }
}
