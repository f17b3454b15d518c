import PlatformKit

/// Signatures that were shown: whoever has seen a request can't send it again (RFC 5849 3.3). Each consumer has room of its own.
struct TakenSignatures {
    /// By consumers, with the time when they are too old anyway.
    private var all: [String: [String: Int64]] = [:]

    /// Of one consumer: none uses up what others need.
    static let most = 10_000

    /// - Parameters:
    ///   - end: when it is too old, in seconds since 1970.
    ///   - now: likewise.
    mutating func take(_ signature: String, of consumer: String, until end: Int64, now: Int64) throws(Fault) {
        // Consumers end too, and nobody says so here.
        if all[consumer] == nil { all = all.filter { $0.value.values.contains { $0 >= now } } }
        var taken = all.removeValue(forKey: consumer) ?? [:]
        defer { all[consumer] = taken }
        if taken.count >= Self.most { taken = taken.filter { $0.value >= now } }
        guard taken[signature] == nil else { throw Fault(401, "The request was sent before.") }
        guard taken.count < Self.most else {
            throw Fault(503, "Too many requests are signed for this consumer. Try again later.")
        }
        taken[signature] = end
    }
}
