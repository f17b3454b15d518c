/// What a worker fails at in one pass after another, for the health checks. Reads no clock.
struct WorkerFaults: Sendable {
    private struct Failure {
        /// When its first error was noted, and its last, in nanoseconds.
        let first: UInt64
        var last: UInt64
        var cause: String
        /// Whether a pass with an error has been followed by another one.
        var isRepeated = false
    }

    private static let maxOutages = 100
    private static let maxCauseLength = 600

    private var failure: Failure?
    private var hasPassFailed = false
    /// The reasons by name, of the last pass and the current one.
    private(set) var outages: [String: String] = [:]
    private var outagesOfPass: [String: String] = [:]

    mutating func note(_ cause: String, now: UInt64) {
        if !hasPassFailed { failure?.isRepeated = true }
        hasPassFailed = true
        if failure == nil { failure = Failure(first: now, last: now, cause: "") }
        failure?.last = now
        failure?.cause = String(cause.prefix(Self.maxCauseLength))
    }

    mutating func note(outageOf name: String, reason: String) {
        guard outagesOfPass.count < Self.maxOutages else { return }
        outagesOfPass[name] = String(reason.prefix(Self.maxCauseLength))
        outages[name] = outagesOfPass[name]
    }

    mutating func endPass() {
        if !hasPassFailed { recover() }
        hasPassFailed = false
        outages = exchange(&outagesOfPass, with: [:])
    }

    mutating func recover() { failure = nil }

    /// One bad pass is no failure, however long ago it was: a node may just have restarted.
    func cause(lasting nanoseconds: UInt64) -> String? {
        failure.flatMap { $0.isRepeated && $0.last - $0.first >= nanoseconds ? $0.cause : nil }
    }
}
