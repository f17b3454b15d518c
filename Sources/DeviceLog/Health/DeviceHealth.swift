/// Judges a disk by how its calls go. It has no clock and does no I/O: time is counted in samples, so a process that was
/// stopped for a while does not blame its disks.
package struct DeviceHealth: Sendable {
    package enum Condition: String, Sendable {
        case healthy, slow, failing, hung
    }

    /// What happened since the sample before.
    package struct Sample: Sendable {
        /// The age of the oldest unfinished call, in samples.
        package var oldest = 0
        /// Finished calls that reached the disk, and those of them that were slow or failed.
        package var calls = 0, slowCalls = 0, errors = 0
        /// Whether a probe that writes was quick and succeeded; `nil` if none has ended.
        package var probe: Bool?
        /// Whether a probe has missed the device's files; `nil` if none has ended.
        package var isMissing: Bool?

        package init() {}
    }

    package static let samplesPerSecond = 4
    private static let hungAfter = 2 * samplesPerSecond
    private static let stuckAfter = 8 * samplesPerSecond
    private static let window = 5 * samplesPerSecond
    /// A disk that falls sick again within this time needs twice as many good probes.
    private static let probation = 600 * samplesPerSecond
    private static let maxProbes = 64

    package private(set) var condition = Condition.healthy
    /// It has hung for so long that requests time out anyway.
    package private(set) var isStuck = false
    /// Its file system is no longer mounted there.
    private var isMissing = false
    /// Whether the last probe could write.
    package private(set) var isWritable = false
    private var recent: [Sample] = []
    private var (goodProbes, neededProbes) = (0, 1)
    private var healthyFor = probation

    package init() {}

    package mutating func note(_ sample: Sample) {
        recent.append(sample)
        if recent.count > Self.window { recent.removeFirst() }
        isStuck = sample.oldest >= Self.stuckAfter
        isMissing = sample.isMissing ?? isMissing
        if let probe = sample.probe { (isWritable, goodProbes) = (probe, probe ? goodProbes + 1 : 0) }
        if let found = symptom(oldest: sample.oldest) {
            if condition == .healthy {
                neededProbes = healthyFor < Self.probation ? min(neededProbes * 2, Self.maxProbes) : 1
            }
            (condition, goodProbes, healthyFor, isWritable) = (found, 0, 0, false)
            recent.removeAll(keepingCapacity: true)
        } else if condition == .healthy {
            healthyFor = min(healthyFor + 1, Self.probation)
        } else if goodProbes >= neededProbes {
            condition = .healthy
        } else if condition == .hung, goodProbes > 0 {
            // It responds again, so it must count for readiness.
            condition = .slow
        }
    }

    /// A busy disk has some slow calls among many quick ones, and a bad sector some errors.
    private func symptom(oldest: Int) -> Condition? {
        if oldest >= Self.hungAfter { return .hung }
        let (calls, slow, errors) = recent.reduce((0, 0, 0)) {
            ($0.0 + $1.calls, $0.1 + $1.slowCalls, $0.2 + $1.errors)
        }
        if errors >= 3 && errors * 2 >= calls || errors > 0 && errors == calls { return .failing }
        return slow >= 4 && slow * 3 >= calls ? .slow : nil
    }

    /// Which of a node's disks refuse all requests: only those that could serve none. A node cannot know whether a
    /// quorum needs a disk that is merely slow, so that is left to the proxies.
    ///
    /// When half of the disks or more are sick, the cause is the node's, and open files may still be served.
    package static func avoided(among disks: [DeviceHealth]) -> [Bool] {
        let isMinority = disks.count { $0.condition != .healthy } * 2 < disks.count
        return disks.map { $0.isStuck || isMinority && $0.isMissing }
    }
}
