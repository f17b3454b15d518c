import StorageWire

/// What an account or a container may hold at most.
struct Quota: Equatable, Sendable {
    var bytes: UInt64?
    /// Objects.
    var count: UInt64?

    var isEmpty: Bool { bytes == nil && count == nil }

    typealias Usage = (bytes: Int64, count: Int64)

    /// Whether another object of this length is too much.
    func isExceeded(by length: UInt64, with state: Usage) -> Bool { room(with: state).map { length > $0 } ?? true }

    /// Whether so many more bytes are too much, whatever the number of objects.
    func lacksBytes(for length: UInt64, with state: Usage) -> Bool {
        Quota(bytes: bytes).isExceeded(by: length, with: state)
    }

    /// The size of the largest object that fits; `nil` if not even an empty one does.
    func room(with state: Usage) -> UInt64? {
        if let count, UInt64(clamping: state.count) >= count { return nil }
        guard let bytes else { return .max }
        let used = UInt64(clamping: state.bytes)
        return used > bytes ? nil : bytes - used
    }

    /// Parts that wait for the sweeper count in no quota, but may take only twice as much. Clients retry this refusal.
    func checkBacklog(ofUnusedParts unused: Int64) throws(OperationError) {
        guard let bytes, UInt64(clamping: unused) / 2 > max(bytes, Self.minBacklog / 2) else { return }
        throw OperationError(.unavailable, "The parts of deleted objects are still being removed. Please try again.")
    }

    private static let minBacklog: UInt64 = 16 << 20

    /// A manifest can stand for so many bytes that the sum overflows.
    static func total(_ parts: [Usage]) -> Usage {
        parts.reduce((0, 0)) { (min($0.bytes + min($1.bytes, maxBytes), maxBytes), $0.count + $1.count) }
    }

    private static let maxBytes = Int64.max / 4
}

/// The quotas that containers and accounts have in their metadata.
package struct Quotas: Equatable, Sendable {
    /// Of a container, the lower of its owner's and the operator's.
    var container = Quota()
    /// Of its account, which only resellers set.
    var account = Quota()
    /// Of the account too, for the objects of this container's storage policy.
    var policy = Quota()
    let policyIndex: UInt8

    package static let prefix: StaticString = "X-Account-Quota-"
    /// The operator's quotas of a container. No request can change them.
    static let imposedBytes: StaticString = "X-Container-Quota-Bytes"
    static let imposedCount: StaticString = "X-Container-Quota-Count"
    /// Those of its owner.
    static let ownBytes: StaticString = "X-Container-Meta-Quota-Bytes"
    static let ownCount: StaticString = "X-Container-Meta-Quota-Count"
    /// The older spelling.
    package static let legacy: StaticString = "X-Account-Meta-Quota-Bytes"

    /// - Parameters:
    ///   - policy: name of the container's storage policy.
    init(container: TableHead, account: TableHead?, policy: String) {
        policyIndex = container.policy
        func lowest(_ names: StaticString...) -> UInt64? { names.compactMap { container.value(of: $0)?.decimal }.min() }
        self.container.bytes = lowest(Self.ownBytes, Self.imposedBytes)
        self.container.count = lowest(Self.ownCount, Self.imposedCount)
        guard let account else { return }
        func value(_ name: String) -> UInt64? {
            let name = Array(name.utf8).map(ASCII.lower)
            return account.metadata.first { $0.name.count == name.count && $0.name.map(ASCII.lower) == name }?.value
                .decimal
        }
        guard
            account.metadata.contains(where: {
                $0.name.hasPrefixIgnoringCase(Self.prefix) || $0.name.equals(Self.legacy)
            })
        else { return }
        self.account.bytes = value("X-Account-Quota-Bytes") ?? value("\(Self.legacy)")
        self.account.count = value("X-Account-Quota-Count")
        self.policy.bytes = value("X-Account-Quota-Bytes-Policy-" + policy)
        self.policy.count = value("X-Account-Quota-Count-Policy-" + policy)
    }

    var isEmpty: Bool { container.isEmpty && account.isEmpty && policy.isEmpty }

    /// What counts towards each of the quotas.
    struct Usage {
        var container: Quota.Usage = (0, 0)
        var account: Quota.Usage = (0, 0)
        var policy: Quota.Usage = (0, 0)
    }

    /// `nil` if another object of this size fits.
    func refusal(of size: UInt64, with usage: Usage) -> OperationError? {
        if container.isExceeded(by: size, with: usage.container) { return .quota }
        if account.isExceeded(by: size, with: usage.account) { return .quota }
        return policy.isExceeded(by: size, with: usage.policy) ? .policyQuota : nil
    }

    /// The bytes that the tightest quota has left.
    func room(with usage: Usage) -> UInt64 {
        min(
            container.room(with: usage.container) ?? 0, account.room(with: usage.account) ?? 0,
            policy.room(with: usage.policy) ?? 0)
    }
}
