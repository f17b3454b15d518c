/// Decides how long a client has to wait after wrong passwords. No I/O; times are seconds on a monotonic clock.
///
/// A client waits only for a user for whom it has itself sent wrong passwords, so it cannot lock others out.
struct GuessTable {
    /// Hashes of a user's name and of a client's network.
    struct Pair: Hashable {
        let user, client: Int
    }

    private struct Failures {
        var count = 0
        var last = 0.0
        /// The length of the current wait; 0 while attempts are free.
        var delay = 0.0
        /// Hashes of the last wrong passwords. A program that repeats an outdated one is not guessing.
        var passwords: [Int] = []
    }

    /// Wrong passwords before the first wait; 0 turns waiting off.
    var freeAttempts = SignInThrottle.defaultFreeAttempts
    private var pairs: [Pair: Failures] = [:]
    /// For each user and each client, the time at which all its failures have leaked away.
    private var totals: [Int: Double] = [:]

    static let maxEntries = 20_000
    private static let maxDelay = 300.0
    private static let lifetime = 86_400.0
    private static let rememberedPasswords = 3
    /// A user or client with this many recent failures has fewer free attempts, and starts with a longer wait.
    private static let attack = (failures: 100.0, leakSeconds: 60.0, freeAttempts: 3, firstDelay: 30.0)

    var count: Int { pairs.count }

    /// Returns the seconds that are left to wait, or `nil` if the password may be checked.
    mutating func begin(_ pair: Pair, password: Int, now: Double) -> Double? {
        guard freeAttempts > 0, let failures = pairs[pair], failures.delay > 0 else { return nil }
        guard now >= failures.last + failures.delay else { return failures.last + failures.delay - now }
        if now - failures.last > Self.lifetime {
            pairs[pair] = nil
        } else if !failures.passwords.contains(password) {
            // Of several attempts at once, only one gets this turn.
            pairs[pair]?.last = now
        }
        return nil
    }

    mutating func succeed(_ pair: Pair) { pairs[pair] = nil }

    mutating func fail(_ pair: Pair, password: Int, now: Double) {
        var failures = pairs[pair].flatMap { now - $0.last > Self.lifetime ? nil : $0 } ?? Failures()
        guard freeAttempts > 0, !failures.passwords.contains(password) else { return }
        makeRoom(now: now)
        failures.passwords = failures.passwords.suffix(Self.rememberedPasswords - 1) + [password]
        failures.count += 1
        failures.last = now
        let total = max(addToTotal(pair.user, now: now), addToTotal(pair.client, now: now))
        if total > Self.attack.failures, failures.count >= Self.attack.freeAttempts {
            failures.delay = min(max(2 * failures.delay, Self.attack.firstDelay), Self.maxDelay)
        } else if failures.count >= freeAttempts {
            failures.delay = min(max(2 * failures.delay, 1), Self.maxDelay)
        }
        pairs[pair] = failures
    }

    /// Returns the number of recent failures.
    private mutating func addToTotal(_ key: Int, now: Double) -> Double {
        let before = max(totals[key, default: now] - now, 0) / Self.attack.leakSeconds
        let total = min(before + 1, 2 * Self.attack.failures)
        totals[key] = now + total * Self.attack.leakSeconds
        return total
    }

    /// Keeps the half with the most failures, so that a flood of made-up names frees nobody who waits.
    private mutating func makeRoom(now: Double) {
        if pairs.count >= Self.maxEntries {
            let live = pairs.filter { now - $0.value.last <= Self.lifetime }
            pairs = Self.upperHalf(of: live) { Double($0.count) }
        }
        if totals.count >= Self.maxEntries { totals = Self.upperHalf(of: totals) { $0 } }
    }

    private static func upperHalf<Key, Value>(of table: [Key: Value], by rank: (Value) -> Double) -> [Key: Value] {
        let kept = table.sorted { rank($0.value) > rank($1.value) }.prefix(maxEntries / 2)
        return Dictionary(uniqueKeysWithValues: kept.map { ($0.key, $0.value) })
    }
}
