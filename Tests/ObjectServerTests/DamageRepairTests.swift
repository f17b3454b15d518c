import DeviceLog
import NIOCore
import Ring
import StorageWire
import Testing

@testable import ObjectServer

struct DamageRepairTests {
    private enum Others: CaseIterable { case olderObject, tombstone, nothing }

    private static let key = ObjectKey(policy: 0, hash: PathHash(high: 7 << 50, low: 1))

    private static func head(_ type: String) -> ByteBuffer {
        ObjectHead(
            account: [97], container: [99], object: [111], size: 1000, etag: [UInt8](repeating: 1, count: 16),
            contentType: Array(type.utf8)
        ).encoded()
    }

    /// Returns once the copy is quarantined, which the device's commit thread does after the read that finds the damage.
    private static func storeDamagedCopy(on device: UInt16, of cluster: ReplicaCluster) async throws {
        let log = cluster.logs[device]!
        let lost = ByteBuffer(repeating: 2, count: 1000)
        let put = Write.put(key, timestamp: 1 << 21, metadata: head("lost"), body: .inline(lost))
        guard case .stored = log.perform(put) else { throw DeviceLogError.closed }
        let files = cluster.files[device]!
        let segment = try #require(files.contents().first { $0.path.hasSuffix(".segment") })
        // In the body, which is the last that was written.
        #expect(files.flipBit(segment.path, at: segment.length - 300, bit: 3))
        #expect(throws: DeviceLogError.corrupt) { try log.verify(key) }
        for _ in 0..<3000 where try log.version(of: key).kind != .quarantined {
            try await Task.sleep(for: .milliseconds(10))
        }
        try #require(log.version(of: key).kind == .quarantined)
    }

    /// The write may still be on its way to the other replicas.
    @Test func aDamagedCopyIsKeptDuringTheWaitingPeriod() async throws {
        let cluster = try ReplicaCluster(devices: 4, partPower: 4, reclaimAfter: .hours(1))
        let primaries = cluster.primaries(Self.key)
        try await Self.storeDamagedCopy(on: primaries[1], of: cluster)
        for _ in 0..<3 { try await cluster.runPasses() }
        #expect(try primaries.map { try cluster.version(Self.key, on: $0).kind } == [.absent, .quarantined, .absent])
        try await cluster.close()
    }

    /// A write reached one replica and failed; then that copy was damaged. By its time it would stay the newest for good.
    @Test(arguments: Others.allCases)
    private func theOnlyCopyOfAWriteIsDamaged(others: Others) async throws {
        let cluster = try ReplicaCluster(devices: 4, partPower: 4)
        let primaries = cluster.primaries(Self.key)
        for device in primaries {
            let log = cluster.logs[device]!
            switch others {
            case .olderObject:
                let old = ByteBuffer(repeating: 1, count: 1000)
                _ = log.perform(.put(Self.key, timestamp: 1 << 20, metadata: Self.head("old"), body: .inline(old)))
            case .tombstone: _ = log.perform(.delete(Self.key, timestamp: 1 << 20))
            case .nothing: break
            }
        }
        let log = cluster.logs[primaries[1]]!
        try await Self.storeDamagedCopy(on: primaries[1], of: cluster)

        // The waiting period starts with the first pass that finds the copy.
        try await cluster.runPasses()
        try await Task.sleep(for: .milliseconds(80))
        for _ in 0..<3 { try await cluster.runPasses() }
        let time = Timestamp(rawValue: 1 << 21).overruled(
            by: Timestamp(rawValue: others == .nothing ? 0 : 1 << 20)
        ).rawValue
        for device in primaries {
            let state = try cluster.logs[device]!.object(Self.key, mayBlock: true)
            if others == .olderObject {
                #expect(state.live?.timestamp == time)
                #expect(try state.body() == [UInt8](repeating: 1, count: 1000))
                #expect(state.live?.metadata == Self.head("old"))
            } else {
                #expect(state.tombstone == time)
            }
        }
        let pending = try log.pendingUpdates(limit: 10).map { try PendingUpdate(decoding: $0.payload).putRow.row }
        #expect(pending.map(\.name) == [[111]])
        #expect(pending.map(\.timestamp.rawValue) == [time])
        #expect(pending.map(\.deleted) == [others != .olderObject])
        try await cluster.close()
    }

    /// The device that took its place waits for that copy, and is asked whether it has it: each would wait for the other one.
    @Test func theOnlyCopyIsDamagedOnAFormerHolder() async throws {
        let cluster = try ReplicaCluster(devices: 4, partPower: 4)
        let primaries = cluster.primaries(Self.key)
        let former = try #require(cluster.logs.keys.first { !primaries.contains($0) })
        let partition = UInt32(Self.key.hash.partition(partPower: 4))
        let successor = cluster.logs[primaries[0]]!
        try successor.place(.objects(0), partPower: 4, new: [partition: former], all: [partition])
        let log = cluster.logs[former]!
        try await Self.storeDamagedCopy(on: former, of: cluster)
        for _ in 0..<50 where try log.version(of: Self.key) != .absent || successor.standing(of: Self.key) != .full {
            try await cluster.runPasses()
            try await Task.sleep(for: .milliseconds(20))
        }
        #expect(try log.version(of: Self.key) == .absent)
        #expect(successor.standing(of: Self.key) == .full)
        try await cluster.close()
    }

    /// Whether it was acknowledged nobody can say then.
    @Test func whileOneOfTheOthersIsAwayNothingIsGivenUp() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 4)
        let primaries = cluster.primaries(Self.key)
        let log = cluster.logs[primaries[0]]!
        try await Self.storeDamagedCopy(on: primaries[0], of: cluster)
        cluster.setAway(primaries[2], true)
        try await cluster.runPasses()
        try await Task.sleep(for: .milliseconds(80))
        for _ in 0..<3 { try await cluster.runPasses() }
        #expect(try log.version(of: Self.key).kind == .quarantined)
        cluster.setAway(primaries[2], false)
        try await cluster.close()
    }
}
