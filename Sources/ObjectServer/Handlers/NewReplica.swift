import DeviceLog
import NIOCore
import Ring
import StorageWire
import Synchronization

/// The new one of an object's two replicas, while it is out of sync.
///
/// A majority of two is both, so it can vote: the other has every acknowledged write (decision 94).
struct NewReplica: Sendable {
    let server: ObjectServer
    let log: DeviceLog
    let address: ObjectAddress
    let call: ServerCall

    /// How long a read waits for the object's copy.
    private static let copyTimeout = TimeAmount.milliseconds(250)

    /// Whether the device is such a replica at this moment. A third replica is added only after that has ended, so it
    /// will get whatever the other one has now.
    var mayVote: Bool {
        guard log.standing(.objects(address.policy), address.hash) == .behind(source: nil),
            let ring = server.fetchers.withLock({ $0 })?.rings()[address.policy]
        else { return false }
        // A device learns of its new partitions just before the rings change.
        return ring.replicaCount == 2 && ring.primaries(of: address.hash).contains(Int(address.device))
    }

    /// Fails early if the fetch is slow and the read can do without it. The fetch itself goes on.
    func limit(_ fetch: EventLoopFuture<ObjectFetch.Outcome>) -> EventLoopFuture<ObjectFetch.Outcome> {
        guard mayVote else { return fetch }
        let outcome = call.eventLoop.makePromise(of: ObjectFetch.Outcome.self)
        fetch.cascade(to: outcome)
        call.eventLoop.assumeIsolated().scheduleTask(in: Self.copyTimeout) {
            if mayVote { outcome.succeed(.failed(.notCopied)) }
        }
        return outcome.futureResult
    }
}
