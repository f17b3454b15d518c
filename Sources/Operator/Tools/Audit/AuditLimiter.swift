import Access

/// Bounds the records that anyone can cause, such as refusals. Those beyond the bounds are counted. Does no I/O.
struct AuditLimiter {
    /// A number of records that can be spent at once, and comes back minute by minute.
    private struct Allowance {
        let burst, perMinute: Int
    }

    /// A user, or else an address. The default stands for all that have no entry of their own.
    private struct Source: Hashable {
        var user, project, address: String?
    }

    private var spent: [Source: Int] = [:]
    /// Strangers cannot use up what is there for users.
    private var spentByAll = (strangers: 0, users: 0)
    private var skipped: [Source: Int] = [:]

    private static let ofOne = Allowance(burst: 200, perMinute: 10)
    private static let ofAll = Allowance(burst: 2000, perMinute: 30)
    private static let (maxCountedSources, maxSummaries) = (1000, 10)

    /// Whether the record is to be kept.
    mutating func admits(_ record: AuditRecord) -> Bool {
        let isUser = record.isAuthenticated && record.user != nil
        let source = isUser ? Source(user: record.user, project: record.project) : Source(address: record.address)
        guard spent[source, default: 0] < Self.ofOne.burst,
            isUser ? spentByAll.users < Self.ofAll.burst : spentByAll.strangers < Self.ofAll.burst
        else {
            skipped[skipped[source] != nil || skipped.count < Self.maxCountedSources ? source : Source(), default: 0] +=
                1
            return false
        }
        spent[source, default: 0] += 1
        if isUser { spentByAll.users += 1 } else { spentByAll.strangers += 1 }
        return true
    }

    mutating func minutePassed() {
        spent = spent.compactMapValues { $0 > Self.ofOne.perMinute ? $0 - Self.ofOne.perMinute : nil }
        spentByAll.strangers = max(0, spentByAll.strangers - Self.ofAll.perMinute)
        spentByAll.users = max(0, spentByAll.users - Self.ofAll.perMinute)
    }

    /// The counts since the last call: one record for each of the busiest sources, and one for the rest.
    mutating func takeSummaries() -> [AuditRecord] {
        let counts = exchange(&skipped, with: [:])
        var named = Array(counts.filter { $0.key != Source() }.sorted { $0.value > $1.value }.prefix(Self.maxSummaries))
        let rest = counts.values.reduce(0, +) - named.reduce(0) { $0 + $1.value }
        if rest > 0 { named.append((Source(), rest)) }
        return named.map { source, count in
            var record = AuditRecord(service: "audit", action: "audit:summary", result: .refused)
            record.user = source.user
            record.project = source.project
            record.address = source.address
            record.count = count
            return record
        }
    }
}
