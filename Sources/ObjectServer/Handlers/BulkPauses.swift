/// When large transfers pause, so that small requests keep at least half the rate that they would have alone.
///
/// Time is divided into periods, and a pause takes the beginning of one. The rate of small requests during a pause is
/// what they would reach alone. If they are not much slower outside it, pauses become rare probes. A value without I/O.
package struct BulkPauses: Sendable {
    package struct Limits: Sendable {
        /// In microseconds.
        package var period: Int64 = 250_000
        /// Transfers that move less than this in a period never pause.
        package var busyBytes = 4 << 20
        /// A read of a large body up to this size counts as a small request.
        package var smallReadBytes = 64 << 10
        /// Uploads up to this size do not pause while they are few. A virtual disk's flushes wait behind such uploads.
        package var shortUploadBytes = 768 << 10

        package init() {}
    }

    /// Small requests since the start. Reads and writes are judged apart, since many of one kind would hide the other.
    typealias Counts = SIMD2<Double>

    private struct Sample {
        var time: Int64
        var counts: Counts
    }

    /// Small requests in some stretches of time, of which the older weigh less.
    private struct Rate {
        private(set) var counts = Counts.zero
        private var time = 0.0

        var value: Counts { time > 0 ? counts / time : .zero }

        mutating func add(from start: Sample, to end: Sample) {
            counts = 0.7 * counts + (end.counts - start.counts)
            time = 0.7 * time + Double(end.time - start.time)
        }
    }

    /// Of their rate alone, with a margin above half.
    private static let wantedShare = 0.56
    /// The parts of a period that a pause may take. The shortest is that of a probe.
    private static let pauseShares = 0.3...0.6
    /// Fewer small requests than this in the recent pauses prove nothing.
    private static let minimumCount = 8.0
    private static let maximumSkippedPeriods = 16
    /// After so many periods without a transfer, the next one is probed at once: it may be of another kind.
    private static let forgetAfterPeriods: Int64 = 4

    private let limits: Limits
    private var start = Sample(time: 0, counts: .zero)
    /// When what was in flight at the start of the pause has probably ended, and when the pause has.
    private var settled: Sample?
    private var resumed: Sample?
    private var pauses = false
    private var bytes = 0
    private var pauseShare = pauseShares.lowerBound
    private var periodsToSkip = 0
    private var nextSkip = 0
    private var (alone, beside, overall) = (Rate(), Rate(), Rate())
    /// Whether small requests have lately suffered. Transfers then keep little in flight.
    private(set) var isContended = false

    init(_ limits: Limits) { self.limits = limits }

    /// Microseconds after which to ask again, or `nil` if so many bytes may be transferred now.
    ///
    /// - Parameter now: microseconds by the wall clock, so that the nodes of a cluster pause together.
    mutating func delay(bytes count: Int, now: Int64, counts: Counts) -> Int64? {
        let sample = Sample(time: now, counts: counts)
        if now / limits.period != start.time / limits.period { beginPeriod(sample) }
        if pauses, resumed == nil {
            let (elapsed, length) = (now % limits.period, Int64(pauseShare * Double(limits.period)))
            if elapsed < length / 2 { return length / 2 - elapsed }
            if elapsed < length {
                settled = settled ?? sample
                return length - elapsed
            }
            resumed = sample
        }
        bytes += count
        return nil
    }

    private mutating func beginPeriod(_ sample: Sample) {
        let isNext = sample.time / limits.period == start.time / limits.period + 1
        let isMixed = isNext && any(sample.counts .> start.counts) && (bytes >= limits.busyBytes || isContended)
        if sample.time - start.time > Self.forgetAfterPeriods * limits.period { (periodsToSkip, nextSkip) = (0, 0) }
        if !isMixed {
            isContended = false
        } else if pauses {
            judge(until: sample)
        }
        pauses = isMixed && periodsToSkip == 0
        if isMixed, periodsToSkip > 0 { periodsToSkip -= 1 }
        (start, settled, resumed, bytes) = (sample, nil, nil, 0)
    }

    private mutating func judge(until end: Sample) {
        guard let settled, let resumed else { return }
        alone.add(from: settled, to: resumed)
        beside.add(from: resumed, to: end)
        overall.add(from: start, to: end)
        let suffering = (alone.counts .>= Self.minimumCount) .& (beside.value .< Self.wantedShare * alone.value)
        let wasContended = isContended
        isContended = any(suffering)
        guard isContended else {
            pauseShare = Self.pauseShares.lowerBound
            periodsToSkip = nextSkip
            nextSkip = min(max(1, 2 * nextSkip), Self.maximumSkippedPeriods)
            return
        }
        nextSkip = 0
        let share = (overall.value / alone.value).replacing(with: 1, where: .!suffering).min()
        // The first step is the whole way, since a burst of small requests may last only a second.
        let adjusted = pauseShare + (Self.wantedShare - share) / (wasContended ? 3 : 1)
        pauseShare = min(max(adjusted, Self.pauseShares.lowerBound), Self.pauseShares.upperBound)
    }
}
