import Daemon
import NIOCore
import Ring
import StorageWire
import Testing

@testable import Proxy

@Suite struct FenceTests {
    private static func history(_ epoch: UInt64) -> BucketHistory {
        BucketHistory(catalog: SnapshotCatalog(epoch: epoch, snapshots: []), base: nil)
    }

    private static func fence(_ devices: [UInt16], at epoch: UInt64, _ loop: ProxyLoop, _ target: ObjectTarget) async {
        let step = FenceRequest.Step.raise(
            ContainerEpoch(container: target.containerHash, epoch: epoch), ringsVersion: 0)
        _ = await loop.replicas.ask(
            devices.map { (.replication(.fence(FenceRequest(device: $0, step))), $0) }, timeout: .seconds(3))
    }

    /// The third device takes the first commit.
    @Test(arguments: [100, 300_000], [false, true])
    func anUploadIsCommittedAgainAfterAFence(size: Int, isReserved: Bool) async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        let body = (0..<size).map { UInt8(truncatingIfNeeded: $0) }
        let fence: UInt64? = try await cluster.run { loop in
            let target = cluster.target("o")
            let upload = ObjectUpload(loop, to: target, length: Int64(size))
            upload.write(ByteBuffer(bytes: body))
            let whole = try await upload.finish()
            let head = ObjectHead(
                target, etag: whole.etag, size: whole.size, metadata: ObjectMetadata(contentType: [97]))
            var reservation = isReserved ? try await loop.replicas.reserve(target) : nil
            await Self.fence([0, 1], at: 1, loop, target)
            var fence: UInt64?
            do throws(OperationError) { _ = try await upload.commit(head, under: reservation) } catch {
                fence = error.failure?.fence
            }
            upload.restamp(Self.history(1))
            if isReserved { reservation = try await loop.replicas.reserve(upload.target) }
            _ = try await upload.commit(head, under: reservation)
            return fence
        }
        #expect(fence == 1)
        #expect(await cluster.get("o") == .body(body))
        try await cluster.stop()
    }

    @Test func everyKindOfWriteIsRefused() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        guard case .stored(let time) = await cluster.put("o", [1]) else { throw OperationError.contended }
        let fences: [UInt64?] = try await cluster.run { loop in
            let target = cluster.target("o").with(history: Self.history(1))
            let head = ObjectHead(target, etag: [], size: 1, metadata: ObjectMetadata(contentType: [97]))
            func refusal(_ write: () async throws -> Void) async -> UInt64? {
                do { try await write() } catch { return OperationError(wrapping: error).failure?.fence }
                return nil
            }
            return [
                try await loop.replicas.fence(container: target.containerHash, at: 2),
                await refusal { try await loop.replicas.delete(target) },
                await refusal { _ = try await loop.replicas.replaceHead(of: target, with: head, base: time, at: nil) },
                await refusal { try await loop.replicas.reserve(target).release() },
                await refusal { try await loop.replicas.delete(target.beside([112]).unstamped()) },
            ]
        }
        #expect(fences == [2, 2, 2, 2, nil])
        #expect(await cluster.get("o") == .body([1]))
        try await cluster.stop()
    }

    /// A device that is out of sync does not count, because the one that it replaces may still take writes.
    @Test(arguments: [false, true])
    func aFenceNeedsAMajorityThatIsInSync(isOneBehind: Bool) async throws {
        let cluster = try await TestCluster()
        cluster.nodes[0].fault = .refuses(.unreachable)
        if isOneBehind { try cluster.fallBehind(1) }
        let fence: UInt64? = await cluster.run { loop in
            try? await loop.replicas.fence(container: cluster.container().hash, at: 1)
        }
        #expect(fence == (isOneBehind ? nil : 1))
        try await cluster.stop()
    }

    @Test(arguments: [[2], nil] as [[UInt8]?], 0..<3)
    func aReadPassesOverWhatAMajorityLacks(failed: [UInt8]?, device: Int) async throws {
        let cluster = try await TestCluster()
        for device in 0..<3 { try cluster.store([1], as: cluster.target("o"), at: Timestamp(ticks: 1), on: device) }
        try cluster.store(failed, as: cluster.target("o"), at: Timestamp(ticks: 2), on: device)
        let found: Timestamp? = try await cluster.run { loop in
            try await loop.replicas.read(cluster.target("o").with(history: Self.history(1)), .body).reply?.timestamp
        }
        #expect(found == Timestamp(ticks: 1))
        try await cluster.stop()
    }

    /// A device checks what it fetches against the source's fences, but not what it is sent.
    @Test func aReaderThatKnowsOfNoSnapshotSendsNoFailedWriteToADeviceWithoutTheFence() async throws {
        let cluster = try await TestCluster()
        let target = cluster.target("o")
        let devices = target.holders
        try cluster.store([2], as: target, at: Timestamp(ticks: 2), on: Int(devices[0]))
        cluster.nodes[Int(devices[1])].fault = .overtaken { request in
            if case .putObject = request { Issue.record("the failed write was sent") }
            return nil
        }
        let found: Timestamp? = try await cluster.run { loop in
            await Self.fence([devices[0], devices[2]], at: 1, loop, target)
            return try await loop.replicas.read(target, .body).reply?.timestamp
        }
        #expect(found == Timestamp(ticks: 2))
        try await cluster.stop()
    }

    @Test func nothingIsStampedBeforeTheUpgradeIsFinished() async throws {
        let cluster = try await TestCluster(formats: .release1)
        #expect(cluster.target("o").stamp == nil)
        #expect(cluster.target("o").with(history: Self.history(1)).stamp?.epoch == 1)
        let fence: UInt64? = await cluster.run { loop in
            try? await loop.replicas.fence(container: cluster.container().hash, at: 1)
        }
        #expect(fence == nil)
        try await cluster.stop()
    }

    @Test func keptRecordsAddNoBytesToTheirContainer() {
        #expect(TableRow.bytes(ofObject: KeptName.encode([111], until: 1), size: 5) == 0)
        #expect(TableRow.bytes(ofObject: UploadName.parts + [111], size: 5) == 5)
    }
}
