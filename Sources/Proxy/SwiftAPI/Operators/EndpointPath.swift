import Access
import Proxy

/// What `/endpoints/...` asks for: `/endpoints/[v1/|v2/]ACCOUNT[/CONTAINER[/OBJECT]]`.
struct EndpointPath: Equatable {
    /// Of the form of the answer.
    var version = 1
    var account: [UInt8]
    var container: [UInt8]?
    var object: [UInt8]?

    private static let versions = ["v1": 1, "v1.0": 1, "1": 1, "1.0": 1, "v2": 2, "v2.0": 2, "2": 2, "2.0": 2]
    static let start = Array("/endpoints/".utf8)

    /// - Parameter path: raw, without the query.
    init(parsing path: some Collection<UInt8>) throws(OperationError) {
        let slash = UInt8(ascii: "/")
        var rest = Array(path.dropFirst(Self.start.count))[...]
        let first = String(decoding: rest.prefix { $0 != slash }, as: UTF8.self)
        if let version = Self.versions[first] {
            self.version = version
            rest = rest.drop { $0 != slash }.dropFirst()
        } else if first.hasPrefix("v"), !first.contains("_") {
            // An account has its prefix.
            throw OperationError(.invalid, "Unsupported version '\(first)'")
        }
        let parts = rest.split(separator: slash, maxSplits: 2, omittingEmptySubsequences: false)
            .map { PercentEncoding.decoded($0) }
        guard let account = parts.first, !account.isEmpty else {
            throw OperationError(.invalid, "No account specified")
        }
        guard parts.allSatisfy({ $0.isUTF8 && !$0.contains(0) }) else {
            throw OperationError(.preconditionFailed, "Invalid UTF8 or contains NULL")
        }
        self.account = account
        if parts.count > 1, !parts[1].isEmpty { container = parts[1] }
        if parts.count > 2, !parts[2].isEmpty {
            guard container != nil else { throw OperationError(.invalid, "No container specified") }
            object = parts[2]
        }
    }
}
