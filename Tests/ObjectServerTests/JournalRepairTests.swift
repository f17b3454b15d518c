import Daemon
import ErasureCoding
import NIOCore
import NIOPosix
import Ring
import StorageWire
import Synchronization
import Testing

@testable import DeviceLog
@testable import ObjectServer

/// Repairs, the search for tombstones and the fragment scan cost what has changed, not what is stored.
struct JournalRepairTests {
    private static func key(_ number: Int) -> ObjectKey { ObjectReplicatorTests.key(UInt64(number)) }

    /// Three replicas of two partitions with 400 objects, which they have compared twice.
    private static func cluster(journalEntries: Int? = nil, usesJournals: Bool = true) async throws -> ReplicaCluster {
        let cluster = try ReplicaCluster(
            devices: 3, partPower: 1, journalEntries: journalEntries, usesJournals: usesJournals)
        cluster.write(0..<400)
        for _ in 0..<2 { try await cluster.runPasses() }
        return cluster
    }

    @Test func oneMissedWriteCostsFewKeysAmongManyOthers() async throws {
        let cluster = try await Self.cluster()
        cluster.write(400..<500)
        cluster.write(7..<8, at: 20, on: [1, 2])
        cluster.write(100..<200, at: 20)
        // One write is on its way, and more come between the steps of the comparison, also to the same objects.
        cluster.write(8..<9, at: 20, on: [0])
        let clock = Atomic<UInt64>(30)
        cluster.observeRequests { request, _ in
            guard case .replication(.journal(let query)) = request else { return }
            if case .open = query.step { return }
            let time = clock.add(1, ordering: .relaxed).newValue
            cluster.write(100..<120, at: time)
            cluster.write(8..<9, at: time)
        }
        let keys = try await cluster.keysCompared(by: 0)
        cluster.observeRequests(nil)
        #expect((1...10).contains(keys), "\(keys) keys")
        #expect(try cluster.version(Self.key(7), on: 0).timestamp == 20)
        #expect(cluster.replicators[0]?.remainder(of: 0).settledVersion == 0)
        try await cluster.close()
    }

    @Test func anOutageCostsTheWritesThatWereMissed() async throws {
        let cluster = try await Self.cluster()
        cluster.setAway(0, true)
        for round in 0..<3 {
            cluster.write(round * 10..<round * 10 + 10, at: 20, on: [1, 2])
            for device: UInt16 in [1, 2] { _ = try await cluster.keysCompared(by: device) }
        }
        cluster.setAway(0, false)
        // The others have nothing to fetch, and find the same differences until the device has caught up.
        for _ in 0..<3 {
            let keys = try await cluster.keysCompared(by: 1)
            #expect(keys == 30, "\(keys) keys")
        }
        let keys = try await cluster.keysCompared(by: 0)
        #expect(keys == 30, "\(keys) keys")
        try cluster.expect(0..<30, at: 20, on: 0)
        try await cluster.close()
    }

    @Test func aDeviceThatHasLostItsJournalAndCursorsResumesWhereTheOtherKnows() async throws {
        let cluster = try await Self.cluster()
        cluster.write(0..<30, at: 20, on: [1, 2])
        cluster.logs[0]?.catalog.memory.withLock { $0.journal = ObjectJournal(limit: 1024, origin: 1 << 50) }
        for (own, other, wanted) in [(0, 1, 30), (1, 0, 0)] as [(UInt16, UInt16, Int)] {
            let brought = Mutex(0)
            let comparison = cluster.comparison(own, with: other, cursor: ComparisonCursor(), page: 1000) { versions in
                brought.withLock { $0 += versions.count }
                return cluster.eventLoop.makeSucceededFuture([])
            }
            try await cluster.run(comparison, [0, 1])
            #expect(comparison.comparedKeys == 30, "\(comparison.comparedKeys) keys on \(own)")
            #expect(brought.withLock { $0 } == wanted)
            #expect(comparison.unsettled.isEmpty && comparison.alike.isEmpty)
        }
        try await cluster.close()
    }

    @Test func aDifferenceThatNoJournalHasIsFoundByAWalk() async throws {
        let started = Mutex(0)
        let cluster = try ReplicaCluster(devices: 3, partPower: 1) { log in
            let device = started.withLock { count in
                count += 1
                return count - 1
            }
            for number in 0..<50 where number != 7 || device != 0 { log.put(Self.key(number), at: 10, text: "") }
        }
        cluster.write(50..<60, on: [1, 2])
        _ = try await cluster.keysCompared(by: 0)
        try cluster.expect(0..<60, at: 10, on: 0)
        try await cluster.close()
    }

    @Test func aCursorThatFellOffLeadsToOneWalk() async throws {
        let cluster = try await Self.cluster(journalEntries: 32)
        cluster.write(7..<8, at: 20, on: [1, 2])
        cluster.write(100..<150, at: 20)
        let walked = try await cluster.keysCompared(by: 0)
        #expect(walked > 100, "\(walked) keys")
        try cluster.expect(7..<8, at: 20, on: 0)
        cluster.write(9..<10, at: 20, on: [1, 2])
        let keys = try await cluster.keysCompared(by: 0)
        #expect((1...10).contains(keys), "\(keys) keys")
        try cluster.expect(9..<10, at: 20, on: 0)
        try await cluster.close()
    }

    @Test func noJournalIsQueriedBeforeTheUpgradeIsFinished() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 1, usesJournals: false)
        cluster.observeRequests { request, _ in
            if case .replication(.journal) = request { Issue.record("The previous release does not know this") }
        }
        cluster.write(0..<5, on: [1, 2])
        try await cluster.runPasses()
        try cluster.expect(0..<5, at: 10, on: 0)
        try await cluster.close()
    }

    @Test func fetchesRunOnTheLoopOfTheirDevice() async throws {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let cluster = try ReplicaCluster(devices: 3, partPower: 1, fetchLoops: [loop])
        let onLoop = Mutex<Set<Bool>>([])
        cluster.observeRequests { request, _ in
            if case .replication(.objects) = request { _ = onLoop.withLock { $0.insert(loop.inEventLoop) } }
        }
        cluster.write(0..<5, on: [1, 2])
        try await cluster.runPasses()
        try cluster.expect(0..<5, at: 10, on: 0)
        #expect(onLoop.withLock { $0 } == [true])
        #expect(cluster.replicators[0]?.figures.fetchedObjects == 5)
        try await cluster.close()
    }

    @Test func tombstonesArePurgedWithoutFurtherWalks() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 1, reclaimAfter: .zero)
        cluster.setClock(seconds: 1_000_000)
        cluster.write(0..<100)
        func purge(_ numbers: Range<Int>) async throws -> Int {
            for log in cluster.logs.values {
                for number in numbers { _ = log.perform(.delete(Self.key(number), timestamp: 20)) }
            }
            for _ in 0..<3 { try await cluster.runPasses() }
            #expect(cluster.logs.values.map(\.tombstones) == [0, 0, 0])
            return cluster.replicators.values.reduce(0) { $0 + $1.reclaim.walkedPartitions }
        }
        let (first, second) = (try await purge(0..<20), try await purge(20..<40))
        #expect(first == 2 && second == 2, "\(first) and \(second) partitions")
        try cluster.expect(40..<100, at: 10, on: 0)
        try await cluster.close()
    }

    @Test func theFragmentScanReadsOnlyChangedObjectsAndSuspects() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 1, journalEntries: 64)
        let scheme = try #require(ErasureScheme(data: 2, parity: 1))
        let placement = try #require(PolicyPlacement(ring: cluster.today, erasure: scheme).fragments)
        let keys = (0..<200).map { ObjectKey(policy: 0, hash: PathHash(high: Self.key($0).hash.high >> 1, low: 1)) }
        let device = placement.primaries(of: keys[0].hash)[0]
        let log = try #require(cluster.logs[device])
        func write(_ key: ObjectKey) {
            log.put(key, at: 1_000, text: "record")
            _ = log.perform(
                .restore(
                    ObjectKey(policy: Fragment.space(of: 0), hash: PathHash(high: key.hash.high, low: 2)),
                    timestamp: 1_000, dataTimestamp: Fragment.dataTimestamp(index: 0).rawValue, metadata: ByteBuffer(),
                    body: .inline(ByteBuffer(string: "fragment"))))
        }
        let fetcher = try #require(cluster.replicators[device]).fetcher
        let scan = FragmentScan(fetcher, control: WorkerControl(name: "test", unit: .objects))
        /// The fragments that one run reads, and the suspects among them.
        func run() async throws -> [Int] {
            let before = scan.counts
            try await cluster.eventLoop.flatSubmit { scan.run(device, log, policy: 0, placement) }.get()
            return [scan.counts.fragments - before.fragments, scan.counts.suspects - before.suspects]
        }

        keys[..<150].forEach(write)
        var counts = [try await run(), try await run()]
        write(keys[150])
        counts.append(try await run())
        log.put(keys[0], at: 2_000, text: "replaced")
        counts += [try await run(), try await run()]
        keys[151...].forEach(write)
        counts += [try await run(), try await run()]
        #expect(counts == [[150, 0], [0, 0], [1, 0], [1, 1], [1, 1], [200, 1], [1, 1]])
        try await cluster.close()
    }
}

extension ReplicaCluster {
    fileprivate func write(_ numbers: Range<Int>, at timestamp: UInt64 = 10, on devices: [UInt16] = [0, 1, 2]) {
        for device in devices {
            for number in numbers {
                logs[device]?.put(ObjectReplicatorTests.key(UInt64(number)), at: timestamp, text: "")
            }
        }
    }

    fileprivate func expect(
        _ numbers: Range<Int>, at timestamp: UInt64, on device: UInt16, location: SourceLocation = #_sourceLocation
    ) throws {
        let others = try numbers.filter {
            try version(ObjectReplicatorTests.key(UInt64($0)), on: device).timestamp != timestamp
        }
        #expect(others.isEmpty, "objects \(others)", sourceLocation: location)
    }

    /// Runs one pass of a device.
    fileprivate func keysCompared(by device: UInt16) async throws -> Int64 {
        let replicator = try #require(replicators[device])
        let before = replicator.figures.comparedKeys
        try await replicator.runPass().get()
        return replicator.figures.comparedKeys - before
    }
}
