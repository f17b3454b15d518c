import Access
package import JSON

/// The space of a bucket, an account or the store as it is now, with its history and its largest parts.
package struct UsageReport: Sendable {
    /// Of the bucket or the account; empty for the store.
    package let name: String
    package var space = SpaceUsage()
    /// What its total has gained in 30 days, or since its first sample. `nil` without a sample from an earlier day.
    package var growth: Int64?
    /// Whether it is a bucket that reads further objects from its base.
    package var hasBase = false
    /// The buckets of an account, or the accounts of the store: the largest, in descending order.
    package var parts: [UsageReport] = []
    /// The number of smaller parts, which `space` includes.
    package var omitted = 0
    /// The parts that could not be measured, which `space` lacks, each with the reason.
    package var failures: [String] = []
    /// Only of the report that was asked for, and not of its parts.
    var history: JSONValue?

    static let maxParts = 1_000
    static let maxFailures = 20

    /// Keeps `parts` bounded while they arrive. `sortParts` has to follow.
    mutating func add(_ part: UsageReport) {
        space.add(part.space)
        part.failures.forEach { note(failure: $0) }
        parts.append(part)
        if parts.count >= 2 * Self.maxParts { sortParts() }
    }

    mutating func note(failure: String) {
        space.isApproximate = true
        if failures.count < Self.maxFailures { failures.append(failure) }
    }

    mutating func sortParts() {
        let sized = parts.map { (part: $0, size: $0.space.total.diskBytes) }
        omitted += max(0, parts.count - Self.maxParts)
        parts = sized.sorted { ($1.size, $0.part.name) < ($0.size, $1.part.name) }.prefix(Self.maxParts).map(\.part)
    }

    /// The id of the project whose account it may be.
    private var project: String? {
        let id = name.utf8.dropFirst(StorageAccount.resellerPrefix.count)
        return id.count == 32 && id.allSatisfy { ASCII.hexValue($0) != nil } ? String(id) : nil
    }

    /// - Parameter levels: the names of its parts, and of theirs.
    package func json(parts levels: [String] = []) -> JSONValue {
        var members = space.json.members ?? []
        if !name.isEmpty { members.insert(JSONMember("name", .string(name)), at: 0) }
        members.append(JSONMember("growth_bytes", growth.map { .integer(Int($0)) } ?? .null))
        if levels == ["buckets"], let project { members.append(JSONMember("project", .string(project))) }
        if let level = levels.first {
            members.append(JSONMember(level, .array(parts.map { $0.json(parts: Array(levels.dropFirst())) })))
            members.append(JSONMember("omitted_" + level, .integer(omitted)))
            members.append(JSONMember("failures", .array(failures.map { .string($0) })))
        } else {
            members.append(JSONMember("has_base", .bool(hasBase)))
        }
        if let history {
            members += [
                JSONMember("history", history), JSONMember("interval", .integer(Int(UsageHistory.secondsPerDay))),
            ]
        }
        return .object(members)
    }
}
