/// What may have happened to a bucket, given its clients' requests. This folder imports nothing.
///
/// Requests overlap, and some outcomes are unknown. So the model keeps no single state, but answers who was entitled
/// to remove or hide a write before a given moment.
struct BucketModel {
    typealias Span = ClosedRange<UInt64>

    /// A request or a rule that may have acted on a write, and when.
    struct Cause {
        var call: BucketCall
        var span: Span
    }

    /// How long nodes may act on a bucket's previous settings, in nanoseconds.
    static let settingsDelay: UInt64 = 2_500_000_000
    /// The same for the lifecycle worker, which reads them before each change.
    private static let ruleDelay: UInt64 = 1_000_000_000
    /// How long after a crash, a disconnect or a 503 a change may still take effect.
    static let aftermath: UInt64 = 10_000_000_000
    private static let never = UInt64.max / 2

    let calls: [BucketCall]
    /// When each day of the calendar began.
    private let days: [UInt64]
    private let byKey: [String: [BucketCall]]
    private var rules: [(rule: BucketCall.Rule, cause: Cause)] = []
    private var unversionedSpans: [Span] = []

    /// - Parameter disturbances: when faults began and ended.
    init(calls: [BucketCall], days: [UInt64], disturbances: [UInt64]) {
        self.calls = calls
        self.days = days
        byKey = Dictionary(grouping: calls.filter { $0.outcome != .refused }, by: \.key)
        for call in effective(on: "") {
            switch call.action {
            case .lifecycle(let rule?):
                var span = validity(of: call, delay: Self.ruleDelay) {
                    if case .lifecycle = $0 { true } else { $0 == .deleteBucket }
                }
                if disturbances.contains(where: { span.contains($0) }) {
                    span = call.began...span.upperBound + Self.aftermath
                }
                rules.append((rule, Cause(call: call, span: span)))
            case .createBucket, .deleteBucket, .versioning(isOn: false):
                unversionedSpans.append(validity(of: call, delay: Self.settingsDelay) { $0 == .versioning(isOn: true) })
            default: break
            }
        }
    }

    /// The requests for a key that have, or may have, taken effect.
    func effective(on key: String) -> [BucketCall] { byKey[key] ?? [] }

    // MARK: Settings

    /// When a setting may have been in force.
    private func validity(of setting: BucketCall, delay: UInt64, until replaces: (BucketCall.Action) -> Bool) -> Span {
        let later = effective(on: "").filter { $0.outcome == .done && setting.precedes($0) && replaces($0.action) }
        return setting.began...(later.map(\.ended).min() ?? Self.never) + delay
    }

    func mayBeUnversioned(during span: Span) -> Bool { unversionedSpans.contains { $0.overlaps(span) } }

    /// Whether a request about the bucket may have taken effect before another one ended.
    func mayHaveHappened(_ action: BucketCall.Action, before call: BucketCall) -> Bool {
        effective(on: "").contains { $0.action == action && !call.precedes($0) }
    }

    /// Whether a write or delete may have replaced the null version.
    func mayBeNull(_ change: BucketCall) -> Bool {
        change.version ?? "null" == "null" && mayBeUnversioned(during: change.span)
    }

    // MARK: Lifecycle

    func start(ofDay day: Int) -> UInt64 { day < days.count ? days[day] : .max }

    /// Ages are rounded up to the next midnight.
    func time(_ count: Int, daysAfter moment: UInt64) -> UInt64 {
        start(ofDay: days.count { $0 <= moment } + count)
    }

    func rules(for write: BucketCall, before read: BucketCall, due: (BucketCall.Rule) -> UInt64) -> [Cause] {
        rules.compactMap { rule, cause in
            let first = max(due(rule), write.began, cause.span.lowerBound)
            let last = min(cause.span.upperBound, read.ended)
            return write.key.hasPrefix(rule.prefix) && first <= last ? Cause(call: cause.call, span: first...last) : nil
        }
    }

    /// What may have expired a write while it was current.
    func expirations(of write: BucketCall, before read: BucketCall) -> [Cause] {
        rules(for: write, before: read) { rule in
            switch rule.kind {
            case .pastDate: 0
            case .current: time(rule.days, daysAfter: write.began)
            case .noncurrent, .uploads, .transition: .max
            }
        } + expiry(of: write, before: read)
    }

    /// A write's own expiry.
    private func expiry(of write: BucketCall, before read: BucketCall) -> [Cause] {
        guard let day = write.expiryDay, start(ofDay: day) <= read.ended else { return [] }
        return [Cause(call: write, span: start(ofDay: day)...read.ended)]
    }

    // MARK: Removal

    /// The other requests for a key that may have taken effect after a change and before a read.
    func calls(between change: BucketCall, and read: BucketCall) -> [BucketCall] {
        effective(on: change.key).filter { $0 !== change && $0 !== read && !$0.precedes(change) && !read.precedes($0) }
    }

    /// The rules that may have put a delete marker above a write, by expiring it or a later one.
    func expirations(above write: BucketCall, before read: BucketCall) -> [Cause] {
        let writes = [write] + calls(between: write, and: read).filter { $0.content != nil }
        return writes.flatMap { expirations(of: $0, before: read) }.filter { $0.span.upperBound >= write.began }
    }

    /// Everything that may have destroyed a version or delete marker, if it had no lock.
    func removers(of change: BucketCall, before read: BucketCall) -> [Cause] {
        let later = calls(between: change, and: read)
        let isNull = change.version == "null"
        let expirations = expirations(above: change, before: read)
        let byClients = later.filter {
            if let id = $0.deletedVersion { return id == change.version ?? id }
            return isNull && $0.replacesCurrent && mayBeNull($0)
        }.map { Cause(call: $0, span: $0.span) }
        var byRules = expirations.filter { change.content == nil || isNull && mayBeUnversioned(during: $0.span) }
        if isNull { byRules += expiry(of: change, before: read) }
        let replacements =
            later.filter { $0.replacesCurrent || $0.isRestore }.map(\.began) + expirations.map(\.span.lowerBound)
        if let replaced = replacements.min() {
            byRules += rules(for: change, before: read) {
                $0.kind == .noncurrent ? time($0.days, daysAfter: replaced) : .max
            }
        }
        guard !byRules.isEmpty, let seen = sightings(of: change, before: read).last?.began else {
            return byClients + byRules
        }
        // What was still there after a rule had ended was not removed by it.
        return byClients + byRules.filter { $0.span.upperBound >= seen }
    }

    /// The earlier responses that have shown a write, in the order of their requests.
    func sightings(of write: BucketCall, before read: BucketCall) -> [BucketCall] {
        guard let content = write.content else { return [] }
        return calls.filter {
            $0.precedes(read) && $0.entries.contains { $0.content == content } && !mayBeRestored(write, before: $0)
        }
    }

    /// Whether a snapshot may have brought a write back, also as a new version with the same content.
    func mayBeRestored(_ write: BucketCall, before read: BucketCall) -> Bool {
        calls(between: write, and: read).contains(where: \.restoresSnapshot)
    }

    /// The acknowledged request whose lock forbids a removal.
    ///
    /// A hold counts even if it began later: its success says that the version was still there.
    func lock(on write: BucketCall, against remover: Cause) -> BucketCall? {
        let last = remover.span.upperBound
        if case .compliance(let day)? = write.lock, last < start(ofDay: day) { return write }
        if case .governance(let day)? = write.lock, last < start(ofDay: day), remover.call.means != .bypass,
            !effective(on: write.key).contains(where: { if case .retain = $0.action { true } else { false } })
        {
            return write
        }
        guard let id = write.version else { return nil }
        let calls = effective(on: write.key)
        let retention = calls.first {
            guard case .retain(id, let day) = $0.action else { return false }
            return $0.outcome == .done && last < start(ofDay: day) && isAbout(write, $0)
        }
        if let retention { return retention }
        let holds = calls.filter { $0.action == .hold(id, isOn: true) && $0.outcome == .done && isAbout(write, $0) }
        return ((write.lock == .hold ? [write] : []) + holds).first { hold in
            !calls.contains { $0.action == .hold(id, isOn: false) && !$0.precedes(hold) && $0.began <= last }
        }
    }

    /// Whether a request that names the version id of a write can mean no other write.
    func isAbout(_ write: BucketCall, _ call: BucketCall) -> Bool {
        guard !mayBeRestored(write, before: call) else { return false }
        guard write.version == "null" else { return true }
        guard !mayUncoverOlderNull(write, before: call) else { return false }
        // While versioning is suspended, the Swift API leaves several null versions.
        return write.precedes(call) && !mayHaveHappened(.versioning(isOn: false), before: call)
            && !calls(between: write, and: call).contains { $0.replacesCurrent && mayBeNull($0) }
    }

    /// A node that has not yet learned of versioning leaves a null version that another node has kept. That one is
    /// `null` again once the newer one is deleted.
    private func mayUncoverOlderNull(_ write: BucketCall, before call: BucketCall) -> Bool {
        mayHaveHappened(.versioning(isOn: true), before: write)
            && calls(between: write, and: call).contains { $0.deletedVersion == "null" }
            && effective(on: write.key).contains { $0 !== write && $0.content != nil && mayBeNull($0) }
    }
}
