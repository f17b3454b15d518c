import NIOCore
import Synchronization

/// Derives a node's distance from round trips. A value without a clock.
///
/// Noise only ever adds time. So one fast round trip makes a node nearer, and it takes several slow ones in a row to
/// make it farther. Only handshakes and pings can do that, because the peer answers them without its disks.
struct DistanceEstimate {
    private(set) var distance = NodeDistance.sameSite
    private var isMeasured = false
    private var isSameMachine = false
    private var slowProbes = 0
    /// The nearest that any of those probes has shown.
    private var nearestSlowProbe = NodeDistance.world

    private static let slowProbesNeeded = 3

    /// Takes the time of a handshake step or a ping.
    mutating func noteProbe(_ time: TimeAmount, isSameMachine: Bool) {
        self.isSameMachine = isSameMachine
        let measured = NodeDistance(roundTrip: time, isSameMachine: isSameMachine)
        guard isMeasured else { return settle(on: measured) }
        // Without a margin, a node on the boundary of two classes would keep moving between them.
        let discounted = NodeDistance(roundTrip: .nanoseconds(time.nanoseconds / 3 * 2), isSameMachine: isSameMachine)
        guard discounted > distance else { return settle(on: min(distance, measured)) }
        slowProbes += 1
        nearestSlowProbe = min(nearestSlowProbe, measured)
        if slowProbes == Self.slowProbesNeeded { settle(on: nearestSlowProbe) }
    }

    /// Takes the time of a request, which may include a disk's.
    mutating func noteReply(_ time: TimeAmount) {
        let measured = NodeDistance(roundTrip: time, isSameMachine: isSameMachine)
        if measured < distance { settle(on: measured) }
    }

    private mutating func settle(on distance: NodeDistance) {
        self.distance = distance
        isMeasured = true
        slowProbes = 0
        nearestSlowProbe = .world
    }
}

/// The `DistanceEstimate` that all connections to one node feed. Reading it takes no lock.
final class DistanceMeter: Sendable {
    private let estimate = Mutex(DistanceEstimate())
    private let current = Atomic(NodeDistance.sameSite.rawValue)

    var distance: NodeDistance { NodeDistance(rawValue: current.load(ordering: .relaxed)) ?? .sameSite }

    func noteProbe(_ time: TimeAmount, isSameMachine: Bool) {
        estimate.withLock { estimate in
            estimate.noteProbe(time, isSameMachine: isSameMachine)
            current.store(estimate.distance.rawValue, ordering: .relaxed)
        }
    }

    /// Takes the lock only if the reply changes the distance.
    func noteReply(_ time: TimeAmount) {
        guard NodeDistance(roundTrip: time, isSameMachine: false) < distance else { return }
        estimate.withLock { estimate in
            estimate.noteReply(time)
            current.store(estimate.distance.rawValue, ordering: .relaxed)
        }
    }
}
