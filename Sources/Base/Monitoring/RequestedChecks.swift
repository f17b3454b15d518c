import Daemon
import JSON
import Synchronization

/// How recent the results of a view have to be, and so how long it waits for them.
package enum Freshness: String, StoredValue {
    /// For a scrape, which never waits. Checks that are due run for the next one.
    case cached
    /// For a page or a round of alerts, which waits a moment for the checks that are due.
    case recent
    /// For `status`. The quick checks run again, and so do those that have found a problem.
    case current
    /// For `doctor`. All checks run again.
    case fresh

    /// How long a caller waits for the checks of a scope. A page waits five times as long if it has nothing to show.
    package func timeout(for scope: HealthCheck.Scope) -> Duration {
        switch self {
        case .cached: .zero
        case .recent: scope == .cluster ? .seconds(1) : .milliseconds(500)
        case .current: .seconds(scope == .cluster ? 20 : 3)
        case .fresh: scope == .cluster ? HealthCheck.maxRunTime : .seconds(10)
        }
    }

    var isStrict: Bool { self == .current || self == .fresh }
}

/// What the checks of one scope have found.
package struct CheckResults: StoredValue {
    package var findings: [Finding] = []
    /// False if the absence of a finding means nothing, because its check may not have run.
    package var isComplete = true

    package init() {}
}

/// Runs checks when a view asks for their results, so that a store that nobody watches does no work for them.
///
/// All who ask share the runs and their results, and a check that hangs holds one thread.
package final class RequestedChecks: Sendable {
    private typealias Instant = ContinuousClock.Instant

    private struct Run {
        let began, ended: Instant
        let outcome: HealthCheck.Outcome
    }

    private struct Entry {
        let check: HealthCheck
        var work: RepeatedWork?
        var wanted: Freshness?
        var runningSince: Instant?
        var last: Run?

        func hangs(at now: Instant) -> Bool { runningSince.map { now - $0 > HealthCheck.maxRunTime } ?? false }

        /// Whether it has no result, or only one from before a time in which nobody has asked.
        func isOutdated(at now: Instant) -> Bool { last.map { now - $0.ended > check.interval + .seconds(60) } ?? true }

        func deadline(for freshness: Freshness, askedAt asked: Instant) -> Instant {
            let limit = check.isSearch && freshness == .current ? .recent : freshness
            guard !freshness.isStrict else { return asked + limit.timeout(for: check.scope) }
            let factor = isOutdated(at: asked) && !check.isSearch ? 5 : 1
            // A run that is slow does not hold up every page.
            return min(asked, runningSince ?? asked) + limit.timeout(for: check.scope) * factor
        }
    }

    /// `status` repeats a check with a problem if it takes no longer.
    private static let maxRepeatedRun = Duration.seconds(5)
    /// A check with a problem runs again after this many times its own duration, or after its interval.
    private static let restFactor = 20
    /// Searches wait for the cluster to settle after a start, unless `doctor` asks.
    private static let settlingTime = HealthCheck.round * 4

    private let entries = Mutex<[String: Entry]>([:])
    private let changed = Wakeup()
    private let startedAt = Instant.now

    func add(_ check: HealthCheck) throws {
        entries.withLock { $0[check.name] = Entry(check: check) }
        let work = try RepeatedWork { [self] in
            runIfWanted(check)
            return .seconds(86_400)
        }
        entries.withLock { $0[check.name]?.work = work }
    }

    func remove(where isRemoved: (String) -> Bool) {
        let removed = entries.withLock { entries in
            entries.keys.filter(isRemoved).compactMap { entries.removeValue(forKey: $0) }
        }
        for entry in removed { entry.work?.cancel() }
        changed.change()
    }

    /// Starts the checks that are due, and blocks for up to the timeout of `freshness`.
    ///
    /// - Returns: the results of each scope, and the findings that the checks have collected from other nodes.
    package func results(of scopes: [HealthCheck.Scope], _ freshness: Freshness)
        -> (own: [HealthCheck.Scope: CheckResults], relayed: [Finding])
    {
        let asked = Instant.now
        let due = request(scopes, freshness, at: asked)
        func isLate(_ entry: Entry) -> Bool {
            guard due.contains(entry.check.name) else { return false }
            return entry.last.map { (freshness.isStrict ? $0.began : $0.ended) < asked } ?? true
        }
        while true {
            let (seen, now) = (changed.changes, Instant.now)
            let late = entries.withLock { $0.values.filter { isLate($0) && !$0.hangs(at: now) } }
            let ends = late.map { $0.deadline(for: freshness, askedAt: asked) }
            guard let end = ends.max(), now < end else { break }
            changed.wait(after: seen, nanoseconds: UInt64((end - now) / .nanoseconds(1)))
        }
        var own = Dictionary(uniqueKeysWithValues: scopes.map { ($0, CheckResults()) })
        var relayed: [Finding] = []
        for (_, entry) in entries.withLock({ $0 }).sorted(by: { $0.key < $1.key }) where own[entry.check.scope] != nil {
            let results = Self.results(of: entry, isLate: freshness.isStrict && isLate(entry))
            own[entry.check.scope]?.findings += results.findings
            if !results.isComplete { own[entry.check.scope]?.isComplete = false }
            relayed += entry.last?.outcome.relayed ?? []
        }
        return (own, relayed)
    }

    private static func results(of entry: Entry, isLate: Bool) -> CheckResults {
        let (check, outcome) = (entry.check, entry.last?.outcome)
        var results = CheckResults()
        results.findings = outcome?.findings ?? []
        // The others keep their earlier problems when they cannot look.
        results.isComplete = outcome.map { $0.isComplete || !check.isQuick } ?? false
        if entry.hangs(at: .now) || isLate && check.isQuick && check.scope == .cluster {
            results.findings.append(check.failure(because: "it has not ended in time"))
        } else if isLate || entry.isOutdated(at: .now) {
            results.findings.append(check.pending)
        }
        return results
    }

    /// Returns the names of the checks that are due.
    private func request(_ scopes: [HealthCheck.Scope], _ freshness: Freshness, at now: Instant) -> Set<String> {
        let due = entries.withLock { entries in
            let due = entries.values.filter { scopes.contains($0.check.scope) && isDue($0, freshness, at: now) }
            for entry in due where entry.runningSince == nil || freshness.isStrict {
                guard entry.wanted != .fresh, freshness.isStrict || entry.wanted == nil else { continue }
                entries[entry.check.name]?.wanted = freshness
            }
            return due
        }
        for entry in due { entry.work?.hurry() }
        return Set(due.map(\.check.name))
    }

    private func isDue(_ entry: Entry, _ freshness: Freshness, at now: Instant) -> Bool {
        if freshness == .fresh || freshness == .current && entry.check.isQuick { return true }
        guard let last = entry.last else { return !entry.check.isSearch || now - startedAt >= Self.settlingTime }
        var interval = HealthCheck.scaled(entry.check.interval)
        if !last.outcome.isComplete || last.outcome.findings.contains(where: \.isProblem) {
            let duration = last.ended - last.began
            if freshness == .current, duration < Self.maxRepeatedRun { return true }
            interval = min(interval, max(HealthCheck.round, duration * Self.restFactor))
        }
        return now - last.ended >= max(interval, HealthCheck.round / (freshness == .cached ? 2 : 8))
    }

    private func runIfWanted(_ check: HealthCheck) {
        let request = entries.withLock { entries -> (freshness: Freshness, began: Instant, earlier: [Finding])? in
            guard let entry = entries[check.name], let freshness = entry.wanted else { return nil }
            let now = Instant.now
            entries[check.name]?.wanted = nil
            entries[check.name]?.runningSince = now
            return (freshness, now, entry.last?.outcome.findings ?? [])
        }
        guard let request else { return }
        var outcome = check.run(request.freshness)
        if !outcome.isComplete, !check.isQuick {
            let known = Set(outcome.findings.map(\.check) + [HealthCheck.failureName])
            outcome.findings += request.earlier.filter { $0.isProblem && !known.contains($0.check) }
        }
        entries.withLock { [outcome] entries in
            entries[check.name]?.last = Run(began: request.began, ended: .now, outcome: outcome)
            entries[check.name]?.runningSince = nil
        }
        changed.change()
    }
}
