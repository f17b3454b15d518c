import LocalNode
import PlatformKit
import Proxy
import S3Protocol

/// What the plan of a recovery says about buckets. No I/O.
struct BucketPlan {
    private(set) var notes: [(outcome: RecoveryPlan.Note.Outcome, kind: String, name: String, detail: String)] = []
    private(set) var added = 0
    private(set) var filled = 0

    private let isDrill, readsReplicas, liftsRevocations: Bool
    private let policies: Set<String>
    /// For each bucket of this cloud, whether a recovery is filling it.
    private var present: [BucketName: Bool] = [:]
    private var accounts: [[UInt8]: CatalogEntry] = [:]
    /// The buckets that an earlier run of a drill may have left empty.
    private var empty: [BucketName: CatalogEntry] = [:]
    private var takenNames: Set<[UInt8]> = []

    init(_ request: Recovery.Request) {
        isDrill = request.isDrill
        readsReplicas = request.readsReplicas
        liftsRevocations = request.liftsRevocations
        policies = request.storagePolicies
    }

    mutating func add(present entry: CatalogEntry) {
        if entry.isAccount { accounts[entry.account] = entry }
        present[entry.name] = entry.mark != nil
        if isDrill, readsReplicas, entry.objects == 0 { empty[entry.name] = entry }
        if entry.hasS3Name { takenNames.insert(entry.bucket) }
    }

    /// - Parameters:
    ///   - narrowed: the settings in which a later copy gives less access.
    ///   - copied: the entry before that, whose rules say what its replicas have.
    mutating func add(lost entry: CatalogEntry, narrowed: [String] = [], copied: CatalogEntry? = nil) {
        let isRefilled = !entry.remoteDestinations.isEmpty && empty[entry.name]?.isEmptyCopy(of: entry) == true
        guard entry.isAccount || present[entry.name] != false || isRefilled else {
            return note(.skipped, entry, "it stays as this cloud has it")
        }
        if !narrowed.isEmpty {
            let outcome = liftsRevocations ? "which the recovery undoes" : "which still holds"
            note(.substituted, entry, "was restricted after this copy, \(outcome): \(narrowed.joined(separator: "; "))")
        }
        guard !entry.isAccount else {
            let names = accounts[entry.account]?.settings(differingFrom: entry) ?? []
            if !names.isEmpty { note(.substituted, entry, "keeps this cloud's \(names.joined(separator: ", "))") }
            return
        }
        added += 1
        let contents = "\(entry.objects) object(s), \(Terminal.size(entry.bytes))"
        let replicas = entry.remoteDestinations.map(\.description).joined(separator: ", ")
        if replicas.isEmpty {
            let fate = entry.hasBeenLinked ? "Lost unless a linked site has them" : "Lost"
            note(
                .skipped, entry, "it has no replica, and comes back empty with its configuration. \(fate): \(contents)")
        } else if readsReplicas {
            filled += 1
        } else {
            let advice = "With --contact remotes (and --again in a later run)"
            note(.skipped, entry, "it stays empty. \(advice), \(contents) would come from \(replicas)")
        }
        for gap in Self.gaps(of: copied ?? entry) { note(.skipped, entry, gap) }
        if isDrill, entry.hasOutgoingRules {
            note(.substituted, entry, "has no replication, notifications or sync in a drill")
        }
        if !policies.contains(entry.policy.lowercased()) {
            note(.substituted, entry, "has the default storage policy, as \(entry.policy) is missing")
        }
        if entry.hasS3Name, present[entry.name] == nil, takenNames.contains(entry.bucket) {
            note(.substituted, entry, "only its own account finds it in the S3 API, as its name is taken")
        }
    }

    private mutating func note(_ outcome: RecoveryPlan.Note.Outcome, _ entry: CatalogEntry, _ detail: String) {
        let name = entry.isAccount ? String(decoding: entry.account, as: UTF8.self) : entry.name.path
        notes.append((outcome, entry.isAccount ? "account" : RecoveryPlan.bucketKind, name, detail))
    }

    /// In what the replicas together differ from the bucket, by its rules.
    private static func gaps(of entry: CatalogEntry) -> [String] {
        let rules = (entry.replication?.rules ?? []).filter { $0.remote != nil }
        let enabled = rules.filter(\.isEnabled)
        guard !enabled.isEmpty else {
            return rules.isEmpty ? [] : ["its replica is outdated, as its rules are disabled"]
        }
        let whole = enabled.filter { $0.prefix.isEmpty && $0.tags.isEmpty }
        let widest = whole.isEmpty ? enabled : whole
        var gaps: [String] = []
        if whole.isEmpty {
            let filters = enabled.prefix(maxFilters).map(filter) + (enabled.count > maxFilters ? ["others"] : [])
            gaps.append("its replica has only the objects with \(filters.joined(separator: ", or "))")
        }
        if !widest.contains(where: \.copiesKMSObjects) { gaps.append("its replica lacks the SSE-KMS objects") }
        if !widest.contains(where: \.copiesMarks) {
            gaps.append("its replica has no delete markers, so deleted objects come back")
        }
        let starts = widest.compactMap { rule in rule.remoteDestination.flatMap { entry.start(of: $0) } }
        if !widest.contains(where: \.copiesExisting), let start = starts.min() {
            gaps.append("its replica lacks any versions from before \(Moment.text(start))")
        }
        return gaps
    }

    private static let maxFilters = 5

    private static func filter(of rule: ReplicationRules.Rule) -> String {
        func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
        let tags = rule.tags.map { "the tag \(text($0.key))=\(text($0.value))" }
        return ((rule.prefix.isEmpty ? [] : ["the prefix \(text(rule.prefix))"]) + tags).joined(separator: " and ")
    }
}

extension Recovery.Request {
    var readsReplicas: Bool { mayContact("remotes") }
}

extension CatalogEntry {
    var remoteDestinations: [RemoteDestination] { replication?.remoteDestinations ?? [] }

    /// False if the plan says that filters, disabled rules or a late start have kept objects from its replicas.
    var isReplicatedWhole: Bool {
        (replication?.rules ?? []).contains { rule in
            guard rule.isEnabled, rule.prefix.isEmpty, rule.tags.isEmpty, let destination = rule.remoteDestination
            else { return false }
            return rule.copiesExisting || start(of: destination) == nil
        }
    }
}
