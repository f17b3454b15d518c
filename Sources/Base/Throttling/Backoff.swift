/// Delays between attempts that grow exponentially up to a limit. No I/O.
///
///     let backoff = Backoff(first: Duration.seconds(1), limit: .seconds(5))
///     (1...4).map { backoff.delay(afterFailures: $0) }  // 1, 2, 4 and 5 seconds
///
/// `Delay` is the caller's unit: a `Duration`, a `TimeAmount`, or a number of microseconds or rounds.
package struct Backoff<Delay: AdditiveArithmetic & Comparable & Sendable>: Sendable {
    package let first: Delay
    private let limit: Delay
    private let factor: Int

    package init(first: Delay, limit: Delay, factor: Int = 2) {
        precondition(.zero < first && first <= limit && factor > 1, "A backoff's delays must grow")
        self.first = first
        self.limit = limit
        self.factor = factor
    }

    /// The delay after this many failures in a row: `first` after one. No count overflows.
    package func delay(afterFailures failures: Int) -> Delay {
        var result = first
        var counted = 1
        while counted < failures, result < limit {
            result = delay(following: result)
            counted += 1
        }
        return result
    }

    /// The next delay, for a caller that keeps the last one instead of a count.
    package func delay(following previous: Delay) -> Delay {
        min(repeatElement(previous, count: factor).reduce(.zero, +), limit)
    }
}
