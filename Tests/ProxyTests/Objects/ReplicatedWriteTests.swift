import StorageWire
import Testing

@testable import Proxy

struct ReplicatedWriteTests {
    /// Of a conditional write the replicas that are not reserved for it hear only when it counts.
    @Test(arguments: [true, false]) func whoIsNotReservedHearsWhatCounts(isStored: Bool) async throws {
        let cluster = try await TestCluster()
        let asked = await cluster.run { (loop, done: @escaping ([[Int]]) -> Void) in
            var shape = ReplicatedWrite.Shape(replicas: 3)
            shape.reserved = [0, 2]
            shape.timestamp = loop.timestamps.next()
            var first: [Int] = []
            var later: [Int] = []
            let write = ReplicatedWrite(
                loop, shape: shape, send: { index, _ in first.append(index) },
                sendToHandoff: { primary, _, _ in
                    later.append(primary)
                    return true
                }, completion: { _ in })
            write.start()
            let early = later
            write.receive(.stored(rowStored: true), from: 0)
            write.receive(isStored ? .stored(rowStored: true) : .conditionFailed(shape.timestamp!), from: 2)
            done([first, early, later])
        }
        #expect(asked == [[0, 2], [], isStored ? [1] : []])
        try await cluster.stop()
    }

    /// Devices of the same process refuse at once. One that got no write would stay reserved for seconds.
    @Test func aFencesRefusalLeavesNoReplicaReserved() async throws {
        let cluster = try await TestCluster()
        let asked = await cluster.run { (loop, done: @escaping ([Int]) -> Void) in
            var shape = ReplicatedWrite.Shape(replicas: 3)
            shape.reserved = [0, 1, 2]
            var sent: [Int] = []
            weak var receiver: ReplicatedWrite?
            let write = ReplicatedWrite(
                loop, shape: shape,
                send: { index, _ in
                    sent.append(index)
                    receiver?.receive(.failed(.closed(fence: 1)), from: index)
                }, sendToHandoff: { _, _, _ in false },
                completion: {
                    if case .unavailable(let failure) = $0, failure.fence == 1 { done(sent) } else { done([]) }
                })
            receiver = write
            write.start()
        }
        #expect(asked == [0, 1, 2])
        try await cluster.stop()
    }

    /// A guest was paused for lack of space while two of its three replicas had room.
    @Test(arguments: [(true, StorageFailure.Reason.busy), (false, .full)])
    func oneFullReplicaBesideASlowOneIsNoFullStore(isSlow: Bool, reason: StorageFailure.Reason) async throws {
        let cluster = try await TestCluster()
        let found = await cluster.run { (loop, done: @escaping (StorageFailure.Reason?) -> Void) in
            var shape = ReplicatedWrite.Shape(replicas: 3)
            shape.reserved = [0, 2]
            shape.omitsLiveReplica = isSlow
            let write = ReplicatedWrite(loop, shape: shape, send: { _, _ in }, sendToHandoff: { _, _, _ in false }) {
                if case .unavailable(let failure) = $0 { done(failure.reason) } else { done(nil) }
            }
            write.start()
            write.receive(.failed(StorageFailure(.full)), from: 0)
        }
        #expect(found == reason)
        try await cluster.stop()
    }

    /// What only a handoff had of a failed write came to the primaries later, and no listing ever told of it.
    @Test(arguments: [true, false]) func handoffsGetOnlyWhatCounts(isStored: Bool) async throws {
        let cluster = try await TestCluster()
        let asked = await cluster.run { (loop, done: @escaping ([[Int]]) -> Void) in
            var handoffs: [Int] = []
            let write = ReplicatedWrite(
                loop, shape: ReplicatedWrite.Shape(replicas: 3), send: { _, _ in },
                sendToHandoff: { primary, _, _ in
                    handoffs.append(primary)
                    return true
                }, completion: { _ in })
            write.start()
            write.receive(.failed(StorageFailure(.unreachable)), from: 0)
            let early = handoffs
            for index in 1...2 {
                write.receive(isStored ? .stored(rowStored: true) : .failed(StorageFailure(.unreachable)), from: index)
            }
            done([early, handoffs])
        }
        #expect(asked == [[], isStored ? [0] : []])
        try await cluster.stop()
    }

    /// A container that was made anew by a node whose clock was behind lost its metadata where only the first round came.
    @Test func beginsAboveWhatIsKnown() async throws {
        let cluster = try await TestCluster()
        let isAbove = await cluster.run { (loop, done: @escaping (Bool) -> Void) in
            var shape = ReplicatedWrite.Shape(replicas: 1)
            // Told by a clock that is an hour ahead.
            let deletion = Timestamp(ticks: loop.timestamps.wallTicks() + 3600 * SwiftTimestamp.ticksPerSecond)
            shape.floor = deletion
            ReplicatedWrite(
                loop, shape: shape, send: { _, timestamp in done(timestamp > deletion) },
                sendToHandoff: { _, _, _ in false }, completion: { _ in }
            ).start()
        }
        #expect(isAbove)
        try await cluster.stop()
    }
}
