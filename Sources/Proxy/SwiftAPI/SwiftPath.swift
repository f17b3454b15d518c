import Access
package import Proxy

/// Takes a raw request target apart.
package enum SwiftPath {
    /// The endpoint that `target` names. A query after `?` is ignored here (`QueryParameters`).
    ///
    /// Errors: 412 for invalid UTF-8, NUL and URLs without an account, 404 for what cannot be split, 400 for an unknown
    /// API version and for names that are too long.
    package static func parse(
        _ target: some Collection<UInt8>, constraints: Constraints
    ) throws(OperationError) -> GatewayEndpoint {
        try target.withRawBytes { endpoint(target: $0, constraints) }.get()
    }

    /// The bytes after the first `?`, still encoded; empty without one.
    package static func query<Target: Collection<UInt8>>(of target: Target) -> Target.SubSequence {
        guard let mark = target.firstIndex(of: UInt8(ascii: "?")) else { return target[target.endIndex...] }
        return target[target.index(after: mark)...]
    }

    /// The path of a target as somebody signs it: decoded, without the query.
    static func decoded(_ target: some Collection<UInt8>) -> [UInt8] {
        target.withRawBytes { PercentEncoding.decoded(path(of: $0)) }
    }

    private static func endpoint(
        target: UnsafeRawBufferPointer, _ constraints: Constraints
    ) -> Result<GatewayEndpoint, OperationError> {
        let path = path(of: target)
        // Most paths need no decoding, so they are split where they lie.
        guard path.contains(UInt8(ascii: "%")) else { return endpoint(path: path, constraints) }
        return PercentEncoding.decoded(path).withUnsafeBytes { endpoint(path: $0, constraints) }
    }

    /// The path of an origin-form or absolute-form target (RFC 9112 3.2).
    private static func path(of target: UnsafeRawBufferPointer) -> UnsafeRawBufferPointer {
        let end = target.firstIndex(of: UInt8(ascii: "?")) ?? target.count
        let path = target[..<end]
        if path.first != UInt8(ascii: "/") {
            for scheme: StaticString in ["http://", "https://"] where path.hasPrefixIgnoringCase(scheme) {
                let rest = path.dropFirst(scheme.utf8CodeUnitCount).drop { $0 != UInt8(ascii: "/") }
                return UnsafeRawBufferPointer(rebasing: rest)
            }
        }
        return UnsafeRawBufferPointer(rebasing: path)
    }

    private static func endpoint(
        path: UnsafeRawBufferPointer, _ constraints: Constraints
    ) -> Result<GatewayEndpoint, OperationError> {
        guard !path.contains(0), path.isUTF8 else {
            // Who replaces a large object goes on to delete what its manifest named. Parts of an upload are no objects.
            let isPart = path.firstRange(of: [UInt8(ascii: "/")] + UploadName.parts) != nil
            return .failure(
                isPart
                    ? OperationError(.notFound) : OperationError(.preconditionFailed, "Invalid UTF8 or contains NULL"))
        }
        if let root = rootEndpoint(path) { return .success(root) }
        do throws(OperationError) {
            return .success(try storageEndpoint(path, constraints))
        } catch {
            return .failure(error)
        }
    }

    private static func rootEndpoint(_ path: UnsafeRawBufferPointer) -> GatewayEndpoint? {
        guard path.count <= 12 else { return nil }
        if path.equals("/info") { return .info }
        if path.equals("/healthcheck") { return .healthcheck }
        let authentication: [StaticString] = ["/auth/v1.0", "/auth/v1", "/auth/v1.0/", "/auth/v1/", "/v1.0", "/v1.0/"]
        return authentication.contains { path.equals($0) } ? .auth : nil
    }

    /// `/v1/account[/container[/object]]`, where one trailing slash after account or container means nothing.
    private static func storageEndpoint(
        _ path: UnsafeRawBufferPointer, _ constraints: Constraints
    ) throws(OperationError) -> GatewayEndpoint {
        var rest = path[...]
        guard rest.popFirst() == UInt8(ascii: "/") else { throw OperationError(.notFound) }
        let version = nextPart(&rest)
        let account = nextPart(&rest)
        let container = nextPart(&rest)
        let object = rest
        guard !version.isEmpty else { throw OperationError(.notFound) }
        guard !account.isEmpty else {
            throw container.isEmpty && object.isEmpty
                ? OperationError(.preconditionFailed, "Bad URL") : OperationError(.notFound)
        }
        guard version.equals("v1") || version.equals("v1.0") else { throw OperationError(.invalid) }
        try check(account, "Account", limit: constraints.maxAccountNameLength)
        guard !container.isEmpty else {
            guard object.isEmpty else { throw OperationError(.notFound) }
            return .account(Array(account))
        }
        try check(container, "Container", limit: constraints.maxContainerNameLength)
        guard !object.isEmpty else { return .container(account: Array(account), container: Array(container)) }
        try check(object, "Object", limit: constraints.maxObjectNameLength)
        return .object(account: Array(account), container: Array(container), object: Array(object))
    }

    /// What precedes the next slash, which is dropped too.
    private static func nextPart(_ rest: inout Slice<UnsafeRawBufferPointer>) -> Slice<UnsafeRawBufferPointer> {
        let slash = rest.firstIndex(of: UInt8(ascii: "/")) ?? rest.endIndex
        defer { rest = slash == rest.endIndex ? rest[slash...] : rest[(slash + 1)...] }
        return rest[..<slash]
    }

    private static func check(
        _ name: Slice<UnsafeRawBufferPointer>, _ kind: String, limit: Int
    ) throws(OperationError) {
        guard name.count <= limit else {
            throw OperationError.page(.invalid, "\(kind) name length of \(name.count) longer than \(limit)")
        }
    }
}
