import Daemon
import NIOCore
import S3Protocol
import StorageWire
import Testing

@testable import Proxy

private func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

@Suite("Giving a bucket to another account")
struct BucketTransferTests {
    private static let large = [UInt8](repeating: 7, count: 20_000)

    /// - Parameter commits: false stops it when the copy is complete.
    private func transfer(
        _ cluster: TestCluster, _ from: String, _ to: String, _ mode: BucketTransfer.Mode = .run, commits: Bool = true
    ) async -> BucketTransfer.Report? {
        try? await cluster.run { loop in
            let transfer = BucketTransfer(loop, bucket: bytes("c"), from: bytes(from), to: bytes(to))
            transfer.cacheTime = .milliseconds(1)
            transfer.hasCurrentRings = { commits }
            return try await transfer.run(mode)
        }
    }

    private func fill(_ cluster: TestCluster, _ item: String, _ value: String) async {
        let created = await cluster.create(metadata: [ObjectHead.Header(name: bytes(item), value: bytes(value))])
        let written = [await cluster.put("small", [1]), await cluster.put("large", Self.large)]
        #expect(created.isStored && written[0].isStored && written[1].isStored)
    }

    @Test func anInterruptedTransferResumesAndCanBeReversed() async throws {
        let cluster = try await TestCluster()
        await fill(cluster, "X-Container-Read", "member")
        #expect(await transfer(cluster, "a", "b", commits: false) == nil)
        #expect(await cluster.get("large") == .body(Self.large))
        let report = await transfer(cluster, "a", "b")
        #expect(report?.objects == 2 && report?.obstacles == [] && report?.losses == ["the Swift read ACL"])
        #expect(await cluster.get("large") == .missing)
        #expect(await transfer(cluster, "b", "a")?.obstacles == [])
        #expect(await cluster.get("large") == .body(Self.large))
        #expect(await cluster.get("small") == .body([1]))
        try await cluster.stop()
    }

    @Test func cancellingKeepsTheOldBucket() async throws {
        let cluster = try await TestCluster()
        await fill(cluster, "X-Container-Meta-Color", "red")
        _ = await transfer(cluster, "a", "b", commits: false)
        #expect(await transfer(cluster, "a", "d")?.obstacles == ["It is part of another transfer."])
        #expect(await transfer(cluster, "a", "b", .cancel)?.isFrozen == false)
        #expect(await transfer(cluster, "b", "d", .check)?.obstacles == ["There is no such bucket."])
        #expect(await transfer(cluster, "a", "d", .check)?.objects == 2)
        try await cluster.stop()
    }

    private func unfinished(_ cluster: TestCluster) async -> [TransferJournal.Entry]? {
        try? await cluster.run { try await TransferJournal($0).unfinished() }
    }

    /// Sets an item of an account, or of its bucket `c`.
    private func set(_ item: ObjectHead.Header, of account: String, inBucket: Bool, _ cluster: TestCluster) async {
        let written = await cluster.write { loop in
            let table =
                inBucket
                ? TableTarget(cluster: loop.cluster, account: bytes(account), container: bytes("c"))
                : TableTarget(cluster: loop.cluster, account: bytes(account))
            return TestCluster.written(try await loop.replicas.update(table, creates: true, metadata: [item]))
        }
        #expect(written.isStored)
    }

    @Test func aBucketStaysWhileOthersWriteToIt() async throws {
        let cluster = try await TestCluster()
        await fill(cluster, "X-Container-Meta-Color", "red")
        let rules = """
            <ReplicationConfiguration><Role>r</Role><Rule><Status>Enabled</Status><Prefix></Prefix>\
            <Destination><Bucket>arn:aws:s3:::c</Bucket></Destination></Rule></ReplicationConfiguration>
            """
        let logging = LoggingConfiguration(bucket: bytes("c"), account: bytes("a"), prefix: [])
        for (name, item, value) in [("d", S3Item.replication, bytes(rules)), ("e", S3Item.logging, logging.stored)] {
            let outcome = await cluster.write { loop in
                let table = cluster.container(name)
                let state = try await loop.replicas.read(table)
                return TestCluster.written(
                    try await ContainerChanges(loop, table).put(
                        policy: 0, metadata: [.init(name: item, value: value)], state: state))
            }
            #expect(outcome.isStored)
        }
        let obstacles = await transfer(cluster, "a", "b")?.obstacles
        #expect(obstacles?.sorted() == ["It gets the access logs of e.", "It gets the replicas of d."])
        try await cluster.stop()
    }

    @Test func anUnfinishedTransferIsListed() async throws {
        let cluster = try await TestCluster()
        await fill(cluster, "X-Container-Meta-Color", "red")
        #expect(await unfinished(cluster) == [])
        _ = await transfer(cluster, "a", "b", commits: false)
        #expect(await unfinished(cluster)?.map(\.to) == [bytes("b")])
        _ = await transfer(cluster, "a", "b")
        #expect(await unfinished(cluster) == [])
        try await cluster.stop()
    }

    @Test func aWriteThatWasAdmittedEarlierIsRefused() async throws {
        let cluster = try await TestCluster()
        await fill(cluster, "X-Container-Meta-Color", "red")
        let head = try await cluster.run { try await $0.replicas.read(cluster.container()).head }
        let facts = ContainerFacts(of: cluster.container().hash, head: try #require(head))
        func isRefused() async -> Bool? {
            await cluster.run { loop -> Bool? in
                guard facts.needsCheck(on: loop) else { return nil }
                return (try? await facts.checkBeforeWrite(to: bytes("o"), on: loop)) == nil
            }
        }
        #expect(await isRefused() == false)
        _ = await transfer(cluster, "a", "b", commits: false)
        #expect(await isRefused() == true)
        _ = await transfer(cluster, "a", "b", .cancel)
        #expect(await isRefused() == false)
        try await cluster.stop()
    }

    @Test func theOldBucketStaysIfItsCopyHasGone() async throws {
        let cluster = try await TestCluster()
        await fill(cluster, "X-Container-Meta-Color", "red")
        await set(TransferMark.left(bytes("b")).header, of: "a", inBucket: true, cluster)
        #expect(await transfer(cluster, "a", "b")?.obstacles.count == 1)
        #expect(await transfer(cluster, "a", "b", .cancel)?.isFrozen == false)
        #expect(await cluster.get("large") == .body(Self.large))
        try await cluster.stop()
    }

    @Test(arguments: [("X-Account-Quota-Bytes", 20_001), ("X-Account-Quota-Count-Policy-default", 2)])
    func theBucketMustFitIntoTheQuota(item: String, needed: Int) async throws {
        let cluster = try await TestCluster()
        await fill(cluster, "X-Container-Meta-Color", "red")
        // Waits until every replica has counted the objects.
        _ = await cluster.commits {}
        for quota in [0, needed] {
            await set(ObjectHead.Header(name: bytes(item), value: bytes("\(quota)")), of: "b", inBucket: false, cluster)
            #expect(await transfer(cluster, "a", "b", .check)?.obstacles.isEmpty == (quota == needed))
        }
        try await cluster.stop()
    }

    @Test(arguments: [
        ("s3-replication", "rules"), ("X-Container-Sync-To", "//realm"), ("X-History-Location", "old"),
        ("s3-policy", #"{"Principal":{"AWS":"arn:aws:iam::AUTH_lab:user/bea"}}"#),
        ("s3-policy", #"{"Principal":{"AWS":"arn:aws:iam::lab:root"}}"#),
    ])
    func aSettingThatCannotMoveIsRefused(name: String, value: String) {
        var head = TableHead(account: bytes("AUTH_lab"), container: bytes("c"), policy: 0, created: .never, put: .never)
        #expect(TransferPlan(head, requiresEncryption: false, now: 0).obstacles.isEmpty)
        head.metadata = [TableHead.Item(name: bytes(name), value: bytes(value), timestamp: Timestamp(ticks: 1))]
        #expect(TransferPlan(head, requiresEncryption: false, now: 0).obstacles.count == 1)
    }

    @Test(arguments: [("s3-legal-hold", "ON"), ("s3-encryption", "managed 00 6b 6b"), ("X-Object-Manifest", "other/p")])
    func anObjectThatCannotMoveIsRefused(name: String, value: String) {
        let head = TableHead(account: bytes("AUTH_lab"), container: bytes("c"), policy: 0, created: .never, put: .never)
        var plan = TransferPlan(head, requiresEncryption: false, now: 0)
        let object = ObjectHead(
            account: head.account, container: head.container, object: bytes("o"), size: 1, etag: [], contentType: []
        ).with(S3Item.accessControlList, bytes("grants"))
        let copy = plan.adopt(object, segments: [], by: bytes("AUTH_web"))
        #expect(copy.headers.isEmpty && plan.obstacles.isEmpty && plan.losses == ["the ACLs of objects"])
        _ = plan.adopt(object.with(bytes(name), bytes(value)), segments: [], by: bytes("AUTH_web"))
        #expect(plan.obstacles.count == 1)
    }
}
