import Access

/// Bounds the records of requests that change nothing. Those beyond the bounds are counted. Does no I/O.
struct AuditLimiter {
    /// A number of records that can be spent at once, and comes back minute by minute.
    private struct Allowance {
        let burst, perMinute: Int
    }

    private enum Kind {
        case refusal, failure, signIn

        /// These end a credential even over the budget, and can be repeated without making a new one within it.
        private static let repeatableEndings: Set = [
            "identity:revoke_token", "UpdateAccessKey", "PostAccount", "PostContainer",
        ]

        /// `nil` for a deed, which is always recorded.
        init?(_ record: AuditRecord) {
            if record.isLimited {
                self = .refusal
            } else if record.result == .failure || record.result == .unknown && !record.wasAdmitted {
                self = .failure
            } else if record.result == .success, !record.isAuthenticated || record.action == "Authenticate" {
                self = .signIn
            } else if record.sender != nil, !record.wasAdmitted, Self.repeatableEndings.contains(record.action) {
                self = .signIn
            } else {
                return nil
            }
        }

        var ofSource: Allowance {
            self == .refusal ? Allowance(burst: 200, perMinute: 10) : Allowance(burst: 3000, perMinute: 30)
        }

        var ofPool: Allowance {
            self == .refusal ? Allowance(burst: 2000, perMinute: 30) : Allowance(burst: 6000, perMinute: 60)
        }

        var result: AuditRecord.Outcome { self == .refusal ? .refused : self == .failure ? .failure : .success }
    }

    /// A user, an address, or for sign-ins both. Without any, it stands for all that have no entry of their own.
    private struct Source: Hashable {
        let kind: Kind
        var user, project, address: String?
    }

    /// What sources share: a project's users, one user's sign-ins, or all strangers. None can use up another's.
    private struct Pool: Hashable {
        let kind: Kind
        let name: String?
    }

    private var spent: [Source: Int] = [:]
    private var spentByPool: [Pool: Int] = [:]
    private var skipped: [Source: Int] = [:]

    private static let (maxPools, maxCountedSources, maxSummaries) = (10_000, 1000, 10)
    /// A long record counts once more for each such part of its text.
    private static let bytesPerRecord = 512

    /// Whether the record is never left out. `AuditBudget` bounds those.
    static func isDeed(_ record: AuditRecord) -> Bool { Kind(record) == nil }

    /// Whether the record is to be kept.
    mutating func admits(_ record: AuditRecord) -> Bool {
        guard let kind = Kind(record) else { return true }
        let (source, ownPool) = Self.origin(of: record, kind)
        let hasRoom = spentByPool[ownPool] != nil || spentByPool.count < Self.maxPools
        let pool = hasRoom ? ownPool : Pool(kind: kind, name: "")
        guard spent[source, default: 0] < kind.ofSource.burst, spentByPool[pool, default: 0] < kind.ofPool.burst else {
            let isNamed = skipped[source] != nil || skipped.count < Self.maxCountedSources
            skipped[isNamed ? source : Source(kind: kind), default: 0] += 1
            return false
        }
        let cost = record.isAuthenticated ? 1 + record.textBytes / Self.bytesPerRecord : 1
        spent[source, default: 0] += cost
        spentByPool[pool, default: 0] += cost
        return true
    }

    private static func origin(of record: AuditRecord, _ kind: Kind) -> (Source, Pool) {
        var source = Source(kind: kind, user: record.user, project: record.project)
        if kind == .signIn {
            source.address = record.address
            return (source, Pool(kind: kind, name: record.userID ?? record.user ?? record.project ?? record.address))
        }
        guard record.isAuthenticated, record.user != nil || record.sender != nil else {
            return (Source(kind: kind, address: record.address), Pool(kind: kind, name: nil))
        }
        return (source, Pool(kind: kind, name: record.sender?.project ?? ""))
    }

    mutating func minutePassed() {
        for (source, count) in spent {
            let rest = count - source.kind.ofSource.perMinute
            spent[source] = rest > 0 ? rest : nil
        }
        for (pool, count) in spentByPool {
            let rest = count - pool.kind.ofPool.perMinute
            spentByPool[pool] = rest > 0 ? rest : nil
        }
    }

    /// The counts since the last call. Each kind has a record for each of its busiest sources, and one for the rest.
    mutating func takeSummaries() -> [AuditRecord] {
        let counts = exchange(&skipped, with: [:])
        return [Kind.refusal, .failure, .signIn].flatMap { Self.summaries(of: $0, in: counts) }
    }

    private static func summaries(of kind: Kind, in all: [Source: Int]) -> [AuditRecord] {
        let (counts, others) = (all.filter { $0.key.kind == kind }, Source(kind: kind))
        var named = Array(counts.filter { $0.key != others }.sorted { $0.value > $1.value }.prefix(maxSummaries))
        let rest = counts.values.reduce(0, +) - named.reduce(0) { $0 + $1.value }
        if rest > 0 { named.append((others, rest)) }
        return named.map { source, count in
            var record = AuditRecord(service: "audit", action: "audit:summary", result: kind.result)
            record.user = source.user
            record.project = source.project
            record.address = source.address
            record.count = count
            return record
        }
    }
}
