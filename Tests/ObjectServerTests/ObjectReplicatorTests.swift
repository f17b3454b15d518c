import DeviceLog
import NIOCore
import Ring
import StorageWire
import TestRun
import Testing

@testable import ObjectServer

struct ObjectReplicatorTests {
    private static let blobLength = 300_000
    private static let pattern = (0..<blobLength).map { UInt8(truncatingIfNeeded: $0 &* 31 &+ $0 >> 9) }

    @Test(arguments: [4, 17]) func whatOneReplicaMissedItGets(partPower: Int) async throws {
        let cluster = try ReplicaCluster(devices: 4, partPower: partPower)
        let keys = (0..<120 as Range<UInt64>).map { Self.key($0) }
        for (index, key) in keys.enumerated() {
            let primaries = cluster.primaries(key)
            // Each third object is missed by another replica, and one of them is missed by two.
            for (place, device) in primaries.enumerated() where place != index % 4 && !(index == 0 && place == 1) {
                let log = cluster.logs[device]!
                switch index % 5 {
                case 0: log.put(key, at: 10, text: "small \(index)")
                case 1:
                    log.put(key, at: 10, text: "updated \(index)")
                    _ = log.perform(
                        .updateMetadata(
                            key, timestamp: 12, baseDataTimestamp: 10, metadata: ByteBuffer(string: "newer")))
                case 2: _ = log.perform(.delete(key, timestamp: 20))
                case 3: try log.putBlob(key, at: 10, Self.pattern)
                default: log.put(key, at: 10, text: "")
                }
            }
            if index % 5 == 2, let late = primaries.dropFirst(index % 4).first {
                cluster.logs[late]!.put(key, at: 15, text: "deleted since")
            }
        }
        try await cluster.runPasses()
        for (index, key) in keys.enumerated() {
            for device in cluster.primaries(key) {
                let state = try cluster.logs[device]!.object(key, mayBlock: true)
                switch index % 5 {
                case 2: #expect(state.tombstone == 20, "object \(index) on \(device)")
                case 3: #expect(try state.body() == Self.pattern, "object \(index) on \(device)")
                case 1:
                    #expect(state.live?.timestamp == 12, "object \(index) on \(device)")
                    #expect(state.live?.dataTimestamp == 10)
                    #expect(state.live?.metadata == ByteBuffer(string: "newer"))
                    #expect(try state.body() == Array("updated \(index)".utf8))
                default: #expect(state.live?.timestamp == 10, "object \(index) on \(device)")
                }
            }
            for device in cluster.logs.keys where !cluster.primaries(key).contains(device) {
                #expect(try cluster.version(key, on: device) == .absent)
            }
        }
        try await cluster.runPasses()
        for replicator in cluster.replicators.values {
            #expect(replicator.figures.isComplete)
            #expect(replicator.figures.failedFetches == 0)
        }
        try await cluster.close()
    }

    /// Something older is on its way to the same place.
    @Test func whoWantsTheNewestGetsThat() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 4)
        let key = Self.key(1)
        let primaries = cluster.primaries(key)
        cluster.logs[primaries[1]]!.put(key, at: 10, text: "old")
        cluster.logs[primaries[2]]!.put(key, at: 20, text: "new")
        let fetcher = cluster.replicators[primaries[0]]!.fetcher
        let outcome = try await cluster.eventLoop.flatSubmit {
            func fetch(_ time: UInt64, from source: UInt16) -> EventLoopFuture<ObjectFetch.Outcome> {
                let version = ReplicaVersion(hash: key.hash, timestamp: Timestamp(rawValue: time), kind: .live)
                return fetcher.fetch(version, policy: 0, to: primaries[0], from: source)
            }
            _ = fetch(10, from: primaries[1])
            return fetch(20, from: primaries[2])
        }.get()
        #expect(outcome == .stored(bytes: 3))
        #expect(try cluster.version(key, on: primaries[0]).timestamp == 20)
        try await cluster.close()
    }

    /// A POST reached one replica, which still had the old body, while a PUT or a DELETE with an earlier time came about at the others.
    @Test(arguments: [false, true]) func metadataOfABodyThatIsNoMoreCountsForNothing(isDeleted: Bool) async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 4)
        let key = Self.key(1)
        func head(_ type: String) -> ByteBuffer {
            ObjectHead(
                account: [97], container: [99], object: [111], size: 3, etag: [UInt8](repeating: 1, count: 16),
                contentType: Array(type.utf8)
            ).encoded()
        }
        let primaries = cluster.primaries(key)
        let row = PutRow(
            table: TableAddress(device: primaries[0], kind: .container, hash: PathHash(high: 0, low: 0)),
            row: TableRow(removed: [111], policy: 0, timestamp: Timestamp(rawValue: 20)))
        for (place, device) in primaries.enumerated() {
            let log = cluster.logs[device]!
            _ = log.perform(.put(key, timestamp: 10, metadata: head("old"), body: .inline(ByteBuffer(string: "old"))))
            if place == 1 {
                _ = log.perform(.updateMetadata(key, timestamp: 30, baseDataTimestamp: 10, metadata: head("void")))
            } else if isDeleted {
                _ = log.perform(.delete(key, timestamp: 20, metadata: PendingUpdate(row).encoded()))
            } else {
                _ = log.perform(
                    .put(key, timestamp: 20, metadata: head("new"), body: .inline(ByteBuffer(string: "new"))))
            }
        }
        let overruled = Timestamp(rawValue: 30).overruled(by: Timestamp(rawValue: 20))
        for _ in 0..<3 { try await cluster.runPasses() }
        for device in primaries {
            let state = try cluster.logs[device]!.object(key, mayBlock: true)
            if isDeleted {
                #expect(state.tombstone == overruled.rawValue, "device \(device)")
            } else {
                #expect(state.live?.timestamp == overruled.rawValue, "device \(device)")
                #expect(state.live?.metadata == head("new"))
                #expect(try state.body() == Array("new".utf8))
            }
        }
        // The listing has to hear of it too.
        let pending = try cluster.logs.values.flatMap { try $0.pendingUpdates(limit: 10) }
        let rows = try pending.map { try PendingUpdate(decoding: $0.payload).putRow.row }
        #expect(!rows.isEmpty)
        #expect(rows.allSatisfy { $0.timestamp == overruled && $0.deleted == isDeleted })
        try await cluster.close()
    }

    /// While all primaries were away, a handoff took a PUT or a DELETE. Then one came back with the old body, and new metadata for that is later than both.
    @Test(arguments: [false, true]) func whatAHandoffAloneHasIsNotLostToMetadata(isDeleted: Bool) async throws {
        let cluster = try ReplicaCluster(devices: 4, partPower: 4)
        let key = Self.key(1)
        let head = ObjectHead(
            account: [97], container: [99], object: [111], size: 3, etag: [UInt8](repeating: 1, count: 16),
            contentType: [116]
        ).encoded()
        let primaries = cluster.primaries(key)
        for device in primaries {
            _ = cluster.logs[device]!.perform(
                .put(key, timestamp: 10, metadata: head, body: .inline(ByteBuffer(string: "old"))))
            _ = cluster.logs[device]!.perform(
                .updateMetadata(key, timestamp: 30, baseDataTimestamp: 10, metadata: head))
        }
        let handoff = (0..<4 as Range<UInt16>).first { !primaries.contains($0) }!
        _ = cluster.logs[handoff]!.perform(
            isDeleted
                ? .delete(key, timestamp: 20, metadata: ByteBuffer())
                : .put(key, timestamp: 20, metadata: head, body: .inline(ByteBuffer(string: "new"))))
        for _ in 0..<4 { try await cluster.runPasses() }
        for device in primaries {
            let state = try cluster.logs[device]!.object(key, mayBlock: true)
            if isDeleted { #expect(state.tombstone != nil) } else { #expect(try state.body() == Array("new".utf8)) }
        }
        #expect(try cluster.version(key, on: handoff).kind == .absent)
        try await cluster.close()
    }

    /// Where consistency is eventual, a PUT may have been acknowledged that is on a handoff alone, later than a deletion that two primaries have and earlier than metadata that the
    /// third one took for the body before. To write the deletion again above that metadata would undo the PUT.
    @Test func whatIsOlderOverrulesNothing() async throws {
        let cluster = try ReplicaCluster(devices: 4, partPower: 4, isEventual: true)
        let key = Self.key(1)
        let head = ObjectHead(
            account: [97], container: [99], object: [111], size: 3, etag: [UInt8](repeating: 1, count: 16),
            contentType: [116]
        ).encoded()
        let primaries = cluster.primaries(key)
        for device in primaries {
            let log = cluster.logs[device]!
            _ = log.perform(.put(key, timestamp: 10, metadata: head, body: .inline(ByteBuffer(string: "old"))))
            _ = log.perform(
                device == primaries[0]
                    ? .updateMetadata(key, timestamp: 40, baseDataTimestamp: 10, metadata: head)
                    : .delete(key, timestamp: 20, metadata: ByteBuffer()))
        }
        let handoff = (0..<4 as Range<UInt16>).first { !primaries.contains($0) }!
        _ = cluster.logs[handoff]!.perform(
            .put(key, timestamp: 30, metadata: head, body: .inline(ByteBuffer(string: "new"))))
        cluster.setAway(handoff, true)
        for device in primaries { try await cluster.replicators[device]!.runPass().get() }
        cluster.setAway(handoff, false)
        for device in primaries { try await cluster.replicators[device]!.runPass().get() }
        for _ in 0..<4 { try await cluster.runPasses() }
        for device in primaries {
            #expect(try cluster.logs[device]!.object(key, mayBlock: true).body() == Array("new".utf8))
        }
        try await cluster.close()
    }

    /// One replica gave up a conditional write after the others had taken something older than that. It may be somewhere, so that they have to write theirs again above it.
    @Test(arguments: [false, true]) func whoGaveUpAWriteGetsWhatTheOthersHave(isDeleted: Bool) async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 4)
        let key = Self.key(1)
        let head = ObjectHead(
            account: [97], container: [99], object: [111], size: 3, etag: [UInt8](repeating: 1, count: 16),
            contentType: [116]
        ).encoded()
        let primaries = cluster.primaries(key)
        for device in primaries {
            let log = cluster.logs[device]!
            _ = log.perform(.put(key, timestamp: 10, metadata: head, body: .inline(ByteBuffer(string: "old"))))
            if device == primaries[1] {
                _ = log.perform(.reserve(key, timestamp: 30))
                _ = log.perform(.giveUp(key, timestamp: 30))
            } else if isDeleted {
                _ = log.perform(.delete(key, timestamp: 20))
            } else {
                _ = log.perform(.put(key, timestamp: 20, metadata: head, body: .inline(ByteBuffer(string: "new"))))
            }
        }
        for _ in 0..<3 { try await cluster.runPasses() }
        let overruled = Timestamp(rawValue: 30).overruled(by: Timestamp(rawValue: 20)).rawValue
        for device in primaries {
            let version = try cluster.version(key, on: device)
            #expect(version.timestamp == overruled, "device \(device)")
            #expect(version.kind == (isDeleted ? .tombstone : .live))
            #expect(version.dataTimestamp == (isDeleted ? 0 : overruled))
        }
        try await cluster.close()
    }

    /// Metadata for the first of three bodies is the newest by its time, and each of the two others overrules it.
    @Test func ofTwoThatOverruleTheSameTheNewerOneStays() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 4)
        let key = Self.key(1)
        let head = ObjectHead(
            account: [97], container: [99], object: [111], size: 1, etag: [UInt8](repeating: 1, count: 16),
            contentType: [116]
        ).encoded()
        let primaries = cluster.primaries(key)
        for (device, time) in zip(primaries, [10, 1_000_000, 1_010_000] as [UInt64]) {
            _ = cluster.logs[device]!.perform(
                .put(key, timestamp: time, metadata: head, body: .inline(ByteBuffer(string: "\(time)"))))
        }
        _ = cluster.logs[primaries[0]]!.perform(
            .updateMetadata(key, timestamp: 2_000_000, baseDataTimestamp: 10, metadata: head))
        // Each of the two meets it before they meet each other.
        cluster.setAway(primaries[1], true)
        try await cluster.replicators[primaries[2]]!.runPass().get()
        cluster.setAway(primaries[1], false)
        cluster.setAway(primaries[2], true)
        try await cluster.replicators[primaries[1]]!.runPass().get()
        cluster.setAway(primaries[2], false)
        for _ in 0..<4 { try await cluster.runPasses() }
        for device in primaries {
            #expect(try cluster.logs[device]!.object(key, mayBlock: true).body() == Array("1010000".utf8))
        }
        try await cluster.close()
    }

    /// Only that copy makes the primaries replace its row, and they cannot while a possible holder is unreachable.
    @Test func aHandoffKeepsStaleMetadataUntilItIsOverruled() async throws {
        let cluster = try ReplicaCluster(devices: 5, partPower: 4, isEventual: true)
        let key = Self.key(1)
        let head = ObjectHead(
            account: [97], container: [99], object: [111], size: 3, etag: [UInt8](repeating: 1, count: 16),
            contentType: []
        ).encoded()
        let primaries = cluster.primaries(key)
        let others = (0..<UInt16(5)).filter { !primaries.contains($0) }
        let handoff = try #require(cluster.logs[others[0]])
        _ = handoff.perform(.put(key, timestamp: 10, metadata: head, body: .inline(ByteBuffer(string: "old"))))
        _ = handoff.perform(.updateMetadata(key, timestamp: 30, baseDataTimestamp: 10, metadata: head))
        for device in primaries { _ = cluster.logs[device]!.perform(.delete(key, timestamp: 20)) }

        cluster.setAway(others[1], true)
        try await cluster.giveAway(from: others[0], by: cluster.today)
        #expect(try cluster.version(key, on: others[0]).timestamp == 30)

        cluster.setAway(others[1], false)
        for _ in 0..<200 where try cluster.version(key, on: others[0]).kind != .absent { try await cluster.runPasses() }
        #expect(try cluster.version(key, on: others[0]).kind == .absent)
        let pending = try cluster.logs.values.flatMap { try $0.pendingUpdates(limit: 10) }
        let rows = try pending.map { try PendingUpdate(decoding: $0.payload).putRow.row }
        #expect(rows.contains { $0.deleted && $0.timestamp.rawValue > 30 })
        try await cluster.close()
    }

    @Test func whatIsMisplacedGoesWhereItBelongsAndIsGivenUp() async throws {
        let cluster = try ReplicaCluster(devices: 4, partPower: 4)
        let keys = (0..<50 as Range<UInt64>).map { Self.key($0) }
        for key in keys {
            let primaries = cluster.primaries(key)
            let handoff = (0..<4 as Range<UInt16>).first { !primaries.contains($0) }!
            for device in primaries.dropFirst() + [handoff] { cluster.logs[device]!.put(key, at: 10, text: "body") }
        }
        let away = cluster.primaries(keys[0])[0]
        cluster.setAway(away, true)
        try await cluster.runPasses()
        // Nobody gives up what a primary that is away may lack.
        for key in keys where cluster.primaries(key).contains(away) {
            let handoff = cluster.logs.keys.first { !cluster.primaries(key).contains($0) }!
            #expect(try cluster.version(key, on: handoff).kind == .live)
        }
        for (device, replicator) in cluster.replicators {
            let left = keys.count { !cluster.primaries($0).contains(device) && cluster.primaries($0).contains(away) }
            let remainder = replicator.remainder(of: device)
            #expect(remainder.misplacedObjects == (device == away ? 0 : Int64(left)))
            #expect((remainder.misplacedBytes > 0) == (remainder.misplacedObjects > 0))
            // It hears the others.
            #expect(remainder.settledVersion == (device == away ? 0 : nil))
        }
        cluster.setAway(away, false)
        for _ in 0..<2 { try await cluster.runPasses() }
        for (device, replicator) in cluster.replicators {
            #expect(replicator.remainder(of: device) == .init(settledVersion: 0))
        }
        for key in keys {
            for device in cluster.logs.keys {
                let expected: ObjectVersion.Kind = cluster.primaries(key).contains(device) ? .live : .absent
                #expect(try cluster.version(key, on: device).kind == expected)
            }
        }
        try await cluster.close()
    }

    @Test func tombstonesGoWhenAllReplicasHaveThemAndNobodyIsAway() async throws {
        let cluster = try ReplicaCluster(devices: 5, partPower: 4)
        let keys = (0..<40 as Range<UInt64>).map { Self.key($0) }
        for key in keys {
            for device in cluster.primaries(key) {
                cluster.logs[device]!.put(key, at: 10, text: "body")
                // One misses the deletion.
                if device != cluster.primaries(key)[1] {
                    _ = cluster.logs[device]!.perform(.delete(key, timestamp: 20))
                }
            }
        }
        let away = cluster.logs.keys.first { !cluster.primaries(keys[0]).contains($0) }!
        // It was a handoff, and has the object of before.
        cluster.logs[away]!.put(keys[0], at: 10, text: "body")
        func kinds(_ key: ObjectKey) throws -> Set<ObjectVersion.Kind> {
            Set(try cluster.primaries(key).map { try cluster.version(key, on: $0).kind })
        }
        // Young ones stay.
        for _ in 0..<3 { try await cluster.runPasses() }
        for key in keys { #expect(try kinds(key) == [.tombstone]) }
        #expect(try cluster.version(keys[0], on: away) == .absent)
        cluster.logs[away]!.put(keys[0], at: 12, text: "body")
        cluster.setClock(seconds: 1000)
        cluster.setAway(away, true)
        // Whoever is away may have what is deleted.
        for _ in 0..<3 {
            try await cluster.runPasses()
            try await Task.sleep(for: .milliseconds(20))
        }
        for key in keys where !cluster.primaries(key).contains(away) { #expect(try kinds(key) == [.tombstone]) }
        cluster.setAway(away, false)
        for _ in 0..<4 {
            try await cluster.runPasses()
            try await Task.sleep(for: .milliseconds(20))
        }
        for key in keys { #expect(try kinds(key) == [.absent]) }
        #expect(try cluster.version(keys[0], on: away) == .absent)
        let reclaimed = cluster.replicators.values.reduce(0) { $0 + $1.figures.reclaimedTombstones }
        #expect(reclaimed == Int64(3 * keys.count))
        #expect(cluster.logs.values.allSatisfy { $0.tombstones == 0 })
        try await cluster.close()
    }

    @Test func tombstonesOfEveryPolicyGo() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 4, policies: 0...1)
        let keys = (0..<20 as Range<UInt64>).map {
            ObjectKey(policy: UInt8($0 % 2), hash: Self.key($0).hash)
        }
        for key in keys {
            for log in cluster.logs.values { _ = log.perform(.delete(key, timestamp: 20)) }
        }
        cluster.setClock(seconds: 1000)
        // The first pass settles, the second gives up what is older.
        for _ in 0..<3 {
            try await cluster.runPasses()
            try await Task.sleep(for: .milliseconds(100))
        }
        for key in keys {
            for device in cluster.logs.keys { #expect(try cluster.version(key, on: device) == .absent) }
        }
        try await cluster.close()
    }

    @Test(arguments: [4, 17]) func theAmountInPartitionsIsCounted(partPower: Int) async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: partPower)
        let log = cluster.logs[0]!
        let keys = (0..<40 as Range<UInt64>).map { Self.key($0) }
        let partitions = Set(keys.prefix(10).map { UInt32($0.hash.partition(partPower: partPower)) }).sorted()
        let wanted = keys.filter { partitions.contains(UInt32($0.hash.partition(partPower: partPower))) }
        for (index, key) in keys.enumerated() {
            if index == 3 { try log.putBlob(key, at: 10, Self.pattern) } else { log.put(key, at: 10, text: "body") }
        }
        _ = log.perform(.delete(keys[1], timestamp: 20))
        let amount = try log.amount(policy: 0, partPower: partPower, partitions: partitions)
        #expect(amount.objects == Int64(wanted.count))
        let least = Int64(Self.blobLength)
        #expect((least..<least * 2).contains(amount.bytes))
        #expect(try log.amount(policy: 0, partPower: partPower, partitions: []).objects == 0)
        try await cluster.close()
    }

    @Test func aChangeOfTheRingMovesTheData() async throws {
        let cluster = try ReplicaCluster(devices: 5, partPower: 6)
        cluster.use(try ReplicaCluster.ring([0, 1, 2, 3], partPower: 6))
        let keys = (0..<300 as Range<UInt64>).map { Self.key($0) }
        for key in keys {
            for device in cluster.primaries(key) { cluster.logs[device]!.put(key, at: 10, text: "body") }
        }
        cluster.use(try ReplicaCluster.ring([1, 2, 3, 4], partPower: 6))
        for _ in 0..<2 { try await cluster.runPasses() }
        for key in keys {
            for device in cluster.logs.keys {
                let expected: ObjectVersion.Kind = cluster.primaries(key).contains(device) ? .live : .absent
                #expect(try cluster.version(key, on: device).kind == expected)
            }
        }
        #expect(cluster.logs[0]!.statistics().objects == 0)
        // And back: what was given up can come again at its own time.
        cluster.use(try ReplicaCluster.ring([0, 1, 2, 3], partPower: 6))
        for _ in 0..<2 { try await cluster.runPasses() }
        for key in keys {
            for device in cluster.primaries(key) { #expect(try cluster.version(key, on: device).kind == .live) }
        }
        #expect(cluster.logs[4]!.statistics().objects == 0)
        try await cluster.close()
    }

    @Test func aDamagedCopyIsReplacedWhenItIsRead() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 2)
        let key = Self.key(1)
        let marker = Array("a body that is found by its bytes".utf8)
        for log in cluster.logs.values { log.put(key, at: 10, text: String(decoding: marker, as: UTF8.self)) }
        let files = cluster.files[1]!
        #expect(files.flip(marker))
        #expect(throws: DeviceLogError.corrupt) { try cluster.logs[1]!.object(key, mayBlock: true) }
        for _ in 0..<100 where try cluster.logs[1]!.text(key) == nil { try await Task.sleep(for: .milliseconds(50)) }
        #expect(try cluster.logs[1]!.text(key) == String(decoding: marker, as: UTF8.self))
        #expect(cluster.logs[1]!.statistics().quarantined == 0)
        try await cluster.close()
    }

    @Test func whoIsBehindAnswersWithWhatTheOthersHave() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 3, newcomers: [2])
        let keys = (0..<20 as Range<UInt64>).map { Self.key($0) }
        for (index, key) in keys.enumerated() {
            // Acknowledged by the first two, or by one of them and the newcomer before its disk was emptied.
            cluster.logs[UInt16(index % 2)]!.put(key, at: 10, text: "body \(index)")
            if index % 3 == 0 { cluster.logs[UInt16(1 - index % 2)]!.put(key, at: 10, text: "body \(index)") }
        }
        let log = cluster.logs[2]!
        #expect(log.isBehind)
        cluster.setAway(0, true)
        guard case .failed(let failure) = try await cluster.read(keys[1], on: 2, .body) else {
            Issue.record("it has a say without the others")
            return
        }
        #expect(failure.reason == .unreachable)
        cluster.setAway(0, false)
        for (index, key) in keys.enumerated() {
            let wanted: ReadObject.Wanted = index % 4 == 0 ? .version : .body
            guard case .object(let object) = try await cluster.read(key, on: 2, wanted) else {
                Issue.record("object \(index) is absent")
                continue
            }
            #expect(object.timestamp.rawValue == 10)
            if wanted == .body { #expect(object.body == ByteBuffer(string: "body \(index)")) }
            // It counts as one that has it: what only one of the others has it must have itself.
            if index % 3 != 0 { #expect(try log.version(of: key).timestamp == 10) }
        }
        guard case .absent = try await cluster.read(Self.key(1000), on: 2, .body) else {
            Issue.record("what nobody has is not absent")
            return
        }
        // One of the others is not enough to have caught up with.
        cluster.setAway(1, true)
        try await cluster.runPasses()
        #expect(log.isBehind)
        cluster.setAway(1, false)
        try await cluster.runPasses()
        #expect(!log.isBehind)
        for key in keys { #expect(try log.version(of: key).timestamp == 10) }
        try await cluster.close()
    }

    /// With one that had missed a write it would make a majority that knows nothing of it.
    @Test func whoIsBehindTakesNoWriteOlderThanWhatTheOthersHave() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 3, newcomers: [2])
        let key = Self.key(1)
        for device in [0, 1] as [UInt16] { cluster.logs[device]!.put(key, at: 10, text: "acknowledged") }
        func delete(at time: UInt64) async throws -> StorageReply {
            let row = RowTarget(device: 2, container: PathHash(high: 0, low: 0))
            let delete = DeleteObject(
                address: ObjectAddress(device: 2, policy: key.policy, hash: key.hash),
                timestamp: Timestamp(rawValue: time), row: row, name: [111])
            return try await cluster.ask(.deleteObject(delete), 2)
        }
        guard case .superseded(Timestamp(rawValue: 10)) = try await delete(at: 5) else {
            Issue.record("an older write counts")
            return
        }
        #expect(try cluster.version(key, on: 2) == .absent)
        guard case .stored = try await delete(at: 20) else {
            Issue.record("a newer write is refused")
            return
        }
        cluster.setAway(0, true)
        guard case .failed = try await delete(at: 30) else {
            Issue.record("it has a say without the others")
            return
        }
        try await cluster.close()
    }

    /// The former holder gives up its copy because the new one has it.
    @Test(arguments: [false, true])
    func aPassWithOldRingsKeepsTheCopyOfANewHolder(haveRingsChanged: Bool) async throws {
        let cluster = try ReplicaCluster(devices: 4, partPower: 3)
        let (key, old) = (Self.key(1), try ReplicaCluster.ring([0, 1, 2], partPower: 3))
        for log in cluster.logs.values { log.put(key, at: 10, text: "moved") }
        cluster.use(haveRingsChanged ? try ReplicaCluster.ring([1, 2, 3], partPower: 3) : old)
        try await cluster.giveAway(from: 3, by: old)
        #expect(try cluster.version(key, on: 3).kind == (haveRingsChanged ? .live : .absent))
        try await cluster.close()
    }

    /// Until then the former holder is part of a majority by the old rings.
    @Test func aSuccessorTakesWritesOnceTheFormerHolderKnows() async throws {
        let cluster = try ReplicaCluster(devices: 4, partPower: 3)
        let key = Self.key(1)
        let (device, partition) = (cluster.primaries(key)[0], UInt32(key.hash.partition(partPower: 3)))
        let former = try #require(cluster.logs.keys.first { !cluster.primaries(key).contains($0) })
        try cluster.logs[device]!.place(.objects(0), partPower: 3, new: [partition: former], all: [partition])
        let delete = DeleteObject(
            address: ObjectAddress(device: device, policy: 0, hash: key.hash), timestamp: Timestamp(rawValue: 10),
            row: RowTarget(device: device, container: PathHash(high: 0, low: 0)), name: [111])
        for knows in [false, true] {
            try cluster.logs[former]!.place(.objects(0), partPower: 3, new: [:], all: knows ? [] : [partition])
            _ = try await cluster.ask(.deleteObject(delete), device)
            #expect(try cluster.version(key, on: device).kind == (knows ? .tombstone : .absent))
        }
        try await cluster.close()
    }

    /// A reader would count it as the second holder of what a majority by the old rings lacks.
    @Test func aSuccessorAnswersReadsOnceTheFormerHolderKnows() async throws {
        let cluster = try ReplicaCluster(devices: 4, partPower: 3)
        let key = Self.key(1)
        let (device, partition) = (cluster.primaries(key)[0], UInt32(key.hash.partition(partPower: 3)))
        let former = try #require(cluster.logs.keys.first { !cluster.primaries(key).contains($0) })
        try cluster.logs[device]!.place(.objects(0), partPower: 3, new: [partition: former], all: [partition])
        cluster.logs[cluster.primaries(key)[1]]!.put(key, at: 10, text: "of a write that failed")
        for knows in [false, true] {
            try cluster.logs[former]!.place(.objects(0), partPower: 3, new: [:], all: knows ? [] : [partition])
            switch try await cluster.read(key, on: device, .version) {
            case .object(let object): #expect(knows && object.timestamp.rawValue == 10)
            case .failed(let failure): #expect(!knows && failure == .notHandedOver)
            case let reply: Issue.record("\(reply)")
            }
        }
        try await cluster.close()
    }

    @Test func replicasThatWentApartAgreeInTheEnd() async throws {
        let seed = TestRun.seed
        var generator = SplitMix(seed: seed)
        let cluster = try ReplicaCluster(devices: 5, partPower: 3)
        let keys = (0..<150 as Range<UInt64>).map { Self.key($0) }
        for _ in 0..<1500 {
            let key = keys.randomElement(using: &generator)!
            let timestamp = UInt64.random(in: 1...60, using: &generator)
            // Anywhere, handoffs too.
            let log = cluster.logs[UInt16.random(in: 0..<5, using: &generator)]!
            if Int.random(in: 0..<8, using: &generator) < 5 {
                log.put(key, at: timestamp, text: "at \(timestamp)")
            } else {
                _ = log.perform(.delete(key, timestamp: timestamp))
            }
        }
        // Newer metadata, of the newest bodies: simulated clusters have others too.
        for key in keys {
            let versions = try cluster.logs.values.map { try $0.version(of: key) }
            let last = versions.map(\.timestamp).max() ?? 0
            guard !versions.contains(where: { $0.kind == .tombstone && $0.timestamp == last }) else { continue }
            for log in cluster.logs.values where Bool.random(using: &generator) {
                _ = log.perform(
                    .updateMetadata(
                        key, timestamp: last + 1, baseDataTimestamp: last, metadata: ByteBuffer(string: "updated")))
            }
        }
        var newest: [ObjectKey: ReplicaVersion] = [:]
        for key in keys {
            for device in cluster.logs.keys {
                let version = try cluster.version(key, on: device)
                guard let kind = ReplicaVersion.Kind(version.kind) else { continue }
                let found = ReplicaVersion(
                    hash: key.hash, timestamp: Timestamp(rawValue: version.timestamp), kind: kind)
                if newest[key].map({ VersionDifference.isBetter(found, than: $0) }) ?? true { newest[key] = found }
            }
        }
        for _ in 0..<3 { try await cluster.runPasses() }
        for key in keys {
            for device in cluster.logs.keys {
                let version = try cluster.version(key, on: device)
                guard cluster.primaries(key).contains(device) else {
                    #expect(version == .absent, "seed \(seed)")
                    continue
                }
                #expect(version.timestamp == newest[key]?.timestamp.rawValue ?? 0, "seed \(seed)")
                #expect(ReplicaVersion.Kind(version.kind) == newest[key]?.kind, "seed \(seed)")
            }
        }
        try await cluster.close()
    }

    static func key(_ number: UInt64) -> ObjectKey {
        var generator = SplitMix(seed: number)
        return ObjectKey(policy: 0, hash: PathHash(high: generator.next(), low: generator.next()))
    }
}

/// SplitMix64.
struct SplitMix: RandomNumberGenerator {
    private var state: UInt64

    init(seed: UInt64) { state = seed }

    mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15
        var value = state
        value = (value ^ value >> 30) &* 0xBF58_476D_1CE4_E5B9
        value = (value ^ value >> 27) &* 0x94D0_49BB_1331_11EB
        return value ^ value >> 31
    }
}

extension DeviceLog {
    func put(_ key: ObjectKey, at timestamp: UInt64, text: String) {
        let outcome = perform(
            .put(
                key, timestamp: timestamp, metadata: ByteBuffer(string: "head"),
                body: .inline(ByteBuffer(string: text))))
        if case .stored(let position) = outcome { confirm(position) }
    }

    func putBlob(_ key: ObjectKey, at timestamp: UInt64, _ body: [UInt8]) throws {
        let blob = try stageBlob(expectedLength: Int64(body.count))
        try blob.append(ByteBuffer(bytes: body))
        try blob.seal()
        _ = perform(.put(key, timestamp: timestamp, metadata: ByteBuffer(string: "head"), body: .blob(blob)))
    }

    /// Nil when it cannot be read.
    func text(_ key: ObjectKey) throws -> String? {
        guard let state = try? object(key, mayBlock: true) else { return nil }
        return String(decoding: try state.body(), as: UTF8.self)
    }
}

extension ObjectState {
    var live: StoredObject? {
        if case .live(let object) = self { object } else { nil }
    }

    var tombstone: UInt64? {
        if case .tombstone(let timestamp) = self { timestamp } else { nil }
    }

    func body() throws -> [UInt8] {
        switch live?.body {
        case .inline(let bytes): Array(bytes.readableBytesView)
        case .blob(let reader):
            Array(try reader.read(offset: 0, length: Int(reader.length), mayBlock: true).readableBytesView)
        case nil: []
        }
    }
}

extension FaultyFileSystem {
    /// Flips a bit where these bytes are in a segment of the log.
    func flip(_ wanted: [UInt8]) -> Bool {
        for (path, length) in contents() where path.hasSuffix(".segment") {
            guard let file = try? open(path, .read) else { continue }
            var bytes = [UInt8](repeating: 0, count: length)
            _ = bytes.withUnsafeMutableBytes { try? file.read(into: $0, at: 0) }
            let start = (0..<max(0, length - wanted.count)).first {
                bytes[$0..<$0 + wanted.count].elementsEqual(wanted)
            }
            if let start { return flipBit(path, at: start + 3, bit: 2) }
        }
        return false
    }
}
