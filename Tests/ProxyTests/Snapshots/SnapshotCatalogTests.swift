import S3Protocol
import StorageWire
import Testing

@testable import Proxy

@Suite struct SnapshotCatalogTests {
    private func snapshot(_ number: UInt64, _ origin: Snapshot.Origin = .user) -> Snapshot {
        Snapshot(name: "s\(number)", number: number, time: Timestamp(ticks: 100 + number), origin: origin)
    }

    private func head(_ items: ObjectHead.Header...) -> TableHead {
        TableHead(
            account: "AUTH_a".bytes, container: "photos".bytes, policy: 0, created: .never, put: .never,
            metadata: items.map { TableHead.Item(name: $0.name, value: $0.value, timestamp: .never) })
    }

    @Test func theLargestCatalogFitsItsItem() {
        let schedule = Snapshot.Origin.schedule(String(repeating: "i", count: SnapshotCatalog.maxScheduleLength))
        var catalog = SnapshotCatalog()
        func add(_ origin: Snapshot.Origin, isForked: Bool = false) {
            var new = snapshot(catalog.epoch, origin)
            new.name = String(repeating: "n", count: SnapshotName.maxLength)
            new.lockedUntil = 7
            new.isReleased = isForked
            new.segments = [isForked ? .plus : .underscore: catalog.epoch]
            if isForked { new.forks = [Snapshot.Fork(container: Array(repeating: 97, count: 63), time: new.time)] }
            catalog.snapshots.append(new)
            catalog.epoch += 1
        }
        for origin in [.user, schedule] { while (try? catalog.requireRoom(for: origin)) != nil { add(origin) } }
        while (try? catalog.requireRoom(for: .fork)) != nil { add(schedule, isForked: true) }
        for _ in 0...SnapshotCatalog.maxRestoreSnapshots { add(.restore) }
        #expect(catalog.snapshots.count == 417)
        #expect(catalog.header.value.count <= CompressedItem.maxStoredLength)
        #expect(head(catalog.header).snapshots == catalog)
    }

    @Test func onlyADecidedChangeSeesLess() {
        var catalog = SnapshotCatalog(epoch: 1, snapshots: [snapshot(0)])
        let before = catalog
        catalog.snapshots[0].isReleased = true
        catalog.epoch = 2
        catalog.settle(after: before)
        #expect(catalog.isUnsettled && catalog.sees(label: 0, until: 1) && catalog.sees(label: 1, until: 2))
        #expect(!catalog.sees(label: 2, until: 2))
        catalog.settle(after: catalog)
        #expect(!catalog.isUnsettled && catalog.seesNothing)
    }

    @Test func aRetiredBucketsCatalogEndsWithIt() {
        var catalog = SnapshotCatalog()
        catalog.isRetired = true
        var outdated = head()
        outdated.merge(.init(name: SnapshotCatalog.item, value: catalog.header.value, timestamp: Timestamp(ticks: 9)))
        let row = TableRow(container: outdated, bytes: 0, count: 0, lastChange: .never)
        var recreated = head()
        recreated.begin(after: TableState(head: outdated, sums: [], lastChange: .never).deletionTime(listedAs: row))
        recreated.merge(outdated)
        #expect(outdated.isRetired && !recreated.isRetired)
    }

    @Test func whatCannotBeDecodedKeepsEverythingAndHidesNothing() {
        let damaged = head(.init(name: SnapshotCatalog.item, value: [9]), .init(name: BucketBase.item, value: [9]))
        #expect(damaged.snapshots.isUnreadable && damaged.snapshots.sees(label: 0, until: 1))
        #expect(damaged.base == .foreign(""))
    }

    @Test(arguments: [3, 18, 19, 45, 46, 63]) func everyAddressIsABucketNameThatLeadsBack(length: Int) throws {
        let bucket = [UInt8](repeating: 98, count: length)
        var long = snapshot(4_000_000_000)
        long.name = "at-" + String(repeating: "n", count: SnapshotName.maxLength - 3)
        let address = SnapshotName.address(of: long, in: bucket)
        let (stem, name) = try #require(SnapshotName.split(address))
        #expect(S3BucketName.isValid(address) && stem == SnapshotName.stem(of: bucket))
        #expect(SnapshotCatalog(epoch: long.number + 1, snapshots: [long]).snapshot(addressedAs: name) == long)
    }

    @Test func aForkGetsOnlyDenials() throws {
        let statements = [
            #""Effect": "Allow", "Resource": "arn:aws:s3:::photos/*""#,
            #""Effect": "Deny", "Resource": ["arn:aws:s3:::photos/secret/*", "arn:aws:s3:::p*s/private"]"#,
        ].map { #"{"Principal": "*", "Action": "s3:GetObject", \#($0)}"# }
        let policy = #"{"Statement": [\#(statements.joined(separator: ","))]}"#
        let parent = head(
            .init(name: S3Item.policy, value: policy.bytes), .init(name: "X-Container-Read".bytes, value: ".r:*".bytes))
        let items = try ForkSettings.items(of: parent, fork: "fork".bytes)
        #expect(items.map(\.name) == [TableHead.ancestorsName, S3Item.ownership, S3Item.policy])
        let moved = try BucketPolicy(items[2].value, bucket: "fork".bytes)
        let verdicts = ["open", "secret/a", "private"].map { key in
            moved.judge(PolicyQuestion(action: "s3:GetObject", resource: "fork/\(key)".bytes, caller: nil) { _ in nil })
        }
        #expect(verdicts == [.silent, .denied, .denied])
    }
}
