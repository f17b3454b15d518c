import DeviceLog
import NIOCore
import Ring
import StorageWire
import Synchronization
import Testing

@testable import ObjectServer

struct FenceTests {
    private static let key = ObjectReplicatorTests.key(1)
    /// That of every object in a `ReplicaCluster`.
    private static let container = PathHash(high: 0, low: 0)

    /// What the devices have left to the layers above. The size of an object is its epoch.
    private final class Calls: Sendable {
        let adopted = Mutex<Set<UInt16>>([])
        let expired = Mutex<[Timestamp]>([])
        let eventLoop = Mutex<(any EventLoop)?>(nil)

        var hooks: FenceHooks {
            FenceHooks(
                hasStamps: { true }, epoch: { UInt64($0.size) },
                adopt: { [self] _, address, _ in adopted.withLock { _ = $0.insert(address.device) } },
                expire: { [self] _, _, time in
                    expired.withLock { $0.append(time) }
                    return eventLoop.withLock { $0! }.makeSucceededFuture(nil)
                })
        }
    }

    private static func head(epoch: Int64, deleteAt: Int64 = 0) -> ByteBuffer {
        ObjectHead(
            account: [1], container: [2], object: [3], size: epoch, etag: [], contentType: [], deleteAt: deleteAt
        )
        .encoded()
    }

    private static func put(at time: UInt64, stamp: UInt64?, on device: UInt16, deleteAt: Int64 = 0) -> PutObject {
        PutObject(
            address: ObjectAddress(device: device, policy: 0, hash: key.hash), timestamp: Timestamp(rawValue: time),
            condition: .none, row: nil, head: head(epoch: 0, deleteAt: deleteAt), body: ByteBuffer(),
            stamp: stamp.map { ContainerEpoch(container: container, epoch: $0) })
    }

    private static func raise(_ epoch: UInt64, on device: UInt16) -> StorageRequest {
        let fence = ContainerEpoch(container: container, epoch: epoch)
        return .replication(.fence(FenceRequest(device: device, .raise(fence, ringsVersion: 0))))
    }

    private static func fence(in reply: StorageReply) -> UInt64? {
        switch reply {
        case .failed(let failure): failure.fence
        case .replication(.fences(let fences, _)): fences.first?.epoch
        default: nil
        }
    }

    private static func store(epoch: Int64?, at time: UInt64, on devices: [UInt16], _ cluster: ReplicaCluster) {
        let write: Write =
            epoch.map { .put(key, timestamp: time, metadata: head(epoch: $0), body: .inline(ByteBuffer())) }
            ?? .delete(key, timestamp: time)
        for device in devices { _ = cluster.logs[device]?.perform(write) }
    }

    private static func times(_ cluster: ReplicaCluster) throws -> [UInt64] {
        try (0..<3).map { try cluster.version(key, on: $0).timestamp }
    }

    @Test func aFenceOutlastsARestartAndRefusesOnlyLowerStamps() async throws {
        let cluster = try ReplicaCluster(
            devices: 3, partPower: 4, beforeStart: { try? $0.fences.raise([Self.container: 2]) })
        #expect(Self.fence(in: try await cluster.ask(Self.raise(1, on: 0), on: 0)) == 2)
        #expect(Self.fence(in: try await cluster.ask(.putObject(Self.put(at: 10, stamp: 1, on: 0)), on: 0)) == 2)
        _ = try await cluster.ask(.putObject(Self.put(at: 10, stamp: 2, on: 1)), on: 1)
        _ = try await cluster.ask(.putObject(Self.put(at: 10, stamp: nil, on: 2)), on: 2)
        #expect(try Self.times(cluster) == [0, 10, 10])
        #expect(cluster.logs.values.allSatisfy { !$0.fences.hasWrites(to: Self.container, below: .max) })
        try await cluster.close()
    }

    @Test func aStampImpliesTheFenceThatADeviceHasMissed() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 4)
        _ = try await cluster.ask(.putObject(Self.put(at: 10, stamp: 2, on: 0)), on: 0)
        #expect(Self.fence(in: try await cluster.ask(.putObject(Self.put(at: 20, stamp: 1, on: 0)), on: 0)) == 2)
        _ = try await cluster.ask(Self.raise(2, on: 0), on: 0)
        #expect(cluster.logs[0]?.fences.all == [Self.container: 2])
        try await cluster.close()
    }

    @Test func aFenceWaitsForEarlierWrites() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 4)
        let fences = try #require(cluster.logs[0]).fences
        let hasEnded = Atomic(false)
        #expect(fences.beginWrite(to: Self.container, in: 0) == nil)
        let ended = cluster.eventLoop.scheduleTask(in: .milliseconds(50)) {
            hasEnded.store(true, ordering: .sequentiallyConsistent)
            fences.endWrite(to: Self.container, in: 0)
        }
        #expect(Self.fence(in: try await cluster.ask(Self.raise(1, on: 0), on: 0)) == 1)
        let hasWaited = hasEnded.load(ordering: .sequentiallyConsistent)
        #expect(hasWaited)
        try await ended.futureResult.get()
        try await cluster.close()
    }

    @Test func anOutOfSyncDeviceObeysTheFencesOfOthersAndLearnsThem() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 4, newcomers: [0])
        _ = try await cluster.ask(Self.raise(3, on: 1), on: 1)
        var put = Self.put(at: 10, stamp: 0, on: 0)
        put.row = RowTarget(device: 0, container: Self.container)
        #expect(Self.fence(in: try await cluster.ask(.putObject(put), on: 0)) == 3)
        try await cluster.runPasses()
        #expect(cluster.logs.values.allSatisfy { $0.fences.fence(of: Self.container) == 3 })
        #expect(try Self.times(cluster) == [0, 0, 0])
        try await cluster.close()
    }

    enum Offer: CaseIterable {
        case failedPut, failedDeletion, acknowledgedPut, acknowledgedDeletion, putOfThisEpoch, putWithoutAWitness
    }

    @Test(arguments: Offer.allCases)
    func onlyWhatAMajorityLacksFromAClosedEpochIsHeldBack(offer: Offer) async throws {
        let calls = Calls()
        let cluster = try ReplicaCluster(
            devices: 3, partPower: 4, fenceHooks: calls.hooks,
            beforeStart: { try? $0.fences.raise([Self.container: 1]) })
        Self.store(epoch: 0, at: 10, on: [0, 1, 2], cluster)
        switch offer {
        case .failedPut, .putWithoutAWitness: Self.store(epoch: 0, at: 20, on: [0], cluster)
        case .failedDeletion: Self.store(epoch: nil, at: 20, on: [0], cluster)
        case .acknowledgedPut: Self.store(epoch: 0, at: 20, on: [0, 2], cluster)
        case .acknowledgedDeletion: Self.store(epoch: nil, at: 20, on: [0, 2], cluster)
        case .putOfThisEpoch: Self.store(epoch: 1, at: 20, on: [0], cluster)
        }
        cluster.setAway(2, offer == .putWithoutAWitness)
        try await cluster.replicators[1]?.runPass().get()
        let hasFailed = offer == .failedPut || offer == .failedDeletion
        #expect(try Self.times(cluster)[1] == (hasFailed ? 10 : 20))
        #expect(calls.adopted.withLock { $0 } == (hasFailed ? [0] : []))
        try await cluster.close()
    }

    @Test(arguments: [false, true])
    func aDeviceThatHasMissedTheFenceTakesNoFailedWrite(isAwaited: Bool) async throws {
        let calls = Calls()
        let cluster = try ReplicaCluster(devices: 3, partPower: 4, fenceHooks: calls.hooks)
        Self.store(epoch: 0, at: 10, on: [0, 1, 2], cluster)
        Self.store(epoch: 0, at: 20, on: [0], cluster)
        for device: UInt16 in [0, 2] { _ = try await cluster.ask(Self.raise(1, on: device), on: device) }
        let fetcher = try #require(cluster.replicators[1]).fetcher
        let version = ReplicaVersion(hash: Self.key.hash, timestamp: Timestamp(rawValue: 20), kind: .live)
        _ = try await cluster.eventLoop.flatSubmit {
            fetcher.fetch([version], policy: 0, to: 1, from: 0, isAwaited: isAwaited)
        }.get()
        #expect(try Self.times(cluster) == [20, 10, 10])
        #expect(calls.adopted.withLock { $0 } == [0])
        try await cluster.close()
    }

    /// The first device may have acknowledged the second one's version, and then taken one more write.
    @Test(arguments: [0, 1, nil] as [Int64?])
    func aReplicaWithANewerVersionIsNoWitnessAgainstAnOlderOne(epoch: Int64?) async throws {
        let cluster = try ReplicaCluster(
            devices: 3, partPower: 4, fenceHooks: Calls().hooks,
            beforeStart: { try? $0.fences.raise([Self.container: 1]) })
        Self.store(epoch: 0, at: 10, on: [2], cluster)
        Self.store(epoch: 0, at: 20, on: [1], cluster)
        Self.store(epoch: epoch, at: 30, on: [0], cluster)
        let fetch = FetchObjects(device: 2, source: 1, policy: 0, hashes: [Self.key.hash])
        guard case .replication(let reply) = try await cluster.ask(.replication(.fetch(fetch)), on: 2) else {
            throw StorageFailure(.malformed)
        }
        #expect(reply == .fetched([epoch != 1]))
        if epoch == 1 { try await cluster.replicators[2]?.runPass().get() }
        #expect(try Self.times(cluster)[2] == (epoch == 1 ? 30 : 20))
        try await cluster.close()
    }

    @Test func theExpirerLeavesAFencedContainerToItsHook() async throws {
        let calls = Calls()
        let cluster = try ReplicaCluster(devices: 3, partPower: 4, fenceHooks: calls.hooks)
        calls.eventLoop.withLock { $0 = cluster.eventLoop }
        let primaries = cluster.primaries(Self.key)
        for device in primaries {
            _ = try await cluster.ask(.putObject(Self.put(at: 10, stamp: 0, on: device, deleteAt: 1000)), on: device)
        }
        // The first replica has missed the fence.
        for device in primaries.dropFirst() { _ = try await cluster.ask(Self.raise(1, on: device), on: device) }
        for device in primaries.prefix(2) {
            let expirer = cluster.expirer(device, at: 9000)
            expirer.start()
            try await expirer.runPass().get()
            expirer.stop()
        }
        #expect(try primaries.map { try cluster.version(Self.key, on: $0).kind } == [.live, .live, .live])
        #expect(calls.expired.withLock { $0 } == [Timestamp(rawValue: 11), Timestamp(rawValue: 11)])
        try await cluster.close()
    }
}
