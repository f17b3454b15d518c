import NIOCore
import StorageWire
import Testing

struct HeadTests {
    @Test func anObjectHeadIsLaidOutAsDocumented() throws {
        let head = ObjectHead(
            account: [1], container: [2, 3], object: [4], size: 5, etag: [6], contentType: [7], deleteAt: 8,
            headers: [ObjectHead.Header(name: [9], value: [])])
        let bytes: [UInt8] = [
            1, 0, 0, 0, 0, 0, 0, 0, 5, 0, 0, 0, 0, 0, 0, 0, 8, 0, 1, 6, 0, 1, 1, 0, 2, 2, 3, 0, 1, 4, 0, 1, 7, 0, 1, 0,
            1,
            9, 0, 0,
        ]
        #expect(head.encoded() == ByteBuffer(bytes: bytes))
        #expect(try ObjectHead(decoding: ByteBuffer(bytes: bytes)) == head)
        #expect(throws: WireError.self) { try ObjectHead(decoding: ByteBuffer(bytes: bytes + [0])) }
        #expect(throws: WireError.self) { try ObjectHead(decoding: ByteBuffer(bytes: bytes.dropLast())) }
        #expect(throws: WireError.self) { try ObjectHead(decoding: ByteBuffer(bytes: [2] + bytes.dropFirst())) }
    }

    /// The row of an encoded head is that of the decoded one, and there is none where the head can't be decoded.
    @Test func rowsAreReadFromEncodedHeads() {
        let head = ObjectHead(
            account: [1], container: [2, 3], object: Array("näme".utf8), size: 5,
            etag: [UInt8](repeating: 6, count: 16),
            contentType: Array("text/plain".utf8), deleteAt: 8,
            headers: [ObjectHead.Header(name: [9], value: []), ObjectHead.Header(name: [10], value: [11, 12])])
        let bytes = Array(head.encoded().readableBytesView)
        let time = Timestamp(rawValue: 77)
        #expect(
            TableRow(head: head.encoded(), policy: 1, timestamp: time)
                == TableRow(object: head, policy: 1, timestamp: time))
        for count in 0..<bytes.count {
            #expect(TableRow(head: ByteBuffer(bytes: bytes.prefix(count)), policy: 1, timestamp: time) == nil)
        }
        for place in bytes.indices {
            for value in [0, 1, 2, 128, 255] as [UInt8] {
                var changed = bytes
                changed[place] = value
                let encoded = ByteBuffer(bytes: changed)
                let decoded = try? ObjectHead(decoding: encoded)
                #expect(
                    TableRow(head: encoded, policy: 1, timestamp: time)
                        == decoded.map { TableRow(object: $0, policy: 1, timestamp: time) }, "\(place): \(value)")
            }
        }
    }

    @Test func aTableHeadIsLaidOutAsDocumented() throws {
        let head = TableHead(
            account: [1], container: [], policy: 2, created: Timestamp(rawValue: 3), put: Timestamp(rawValue: 4),
            deleted: Timestamp(rawValue: 5),
            metadata: [TableHead.Item(name: [6], value: [7], timestamp: Timestamp(rawValue: 8))])
        let bytes: [UInt8] = [
            1, 0, 1, 1, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0, 5, 0, 1, 0, 1, 6,
            0,
            1, 7, 0, 0, 0, 0, 0, 0, 0, 8,
        ]
        #expect(head.encoded() == ByteBuffer(bytes: bytes))
        #expect(try TableHead(decoding: ByteBuffer(bytes: bytes)) == head)
        #expect(throws: WireError.self) { try TableHead(decoding: ByteBuffer(bytes: bytes.dropLast())) }
    }

    private func head(_ items: [TableHead.Item]) -> TableHead {
        TableHead(account: [1], container: [2], policy: 0, created: .never, put: .never, metadata: items)
    }

    private func item(_ name: UInt8, _ value: [UInt8], _ time: UInt64) -> TableHead.Item {
        TableHead.Item(name: [name], value: value, timestamp: Timestamp(rawValue: time))
    }

    @Test func mergingTakesTheNewerInWhateverOrder() {
        let one = head([item(1, [1], 10), item(2, [], 20), item(3, [3], 30)])
        let other = head([item(1, [], 11), item(2, [2], 19), item(3, [4], 30)])
        var forward = one
        forward.merge(other)
        var backward = other
        backward.merge(one)
        #expect(forward == backward)
        #expect(forward.metadata == [item(1, [], 11), item(2, [], 20), item(3, [4], 30)])
        forward.merge(one)
        #expect(forward == backward)
    }

    @Test func namesThatCameAndWentDoNotFillTheHead() throws {
        var table = head([item(200, [1], 1)])
        // A replica that was away must not bring back what is void since then.
        table.begin(after: .never)
        for index in 0..<5000 {
            let name = [UInt8(index >> 8), UInt8(index & 0xff)]
            table.merge(TableHead.Item(name: name, value: [], timestamp: Timestamp(rawValue: UInt64(index) + 2)))
        }
        #expect(table.metadata.count == TableHead.maximumItems)
        #expect(table.start == Timestamp.never.next)
        #expect(table.metadata.contains(item(200, [1], 1)))
        #expect(try TableHead(decoding: table.encoded()) == table)
    }

    @Test(arguments: ["X-Container-Read", "s3-lifecycle", "X-Container-Meta-Temp-Url-Key"])
    func aRemovedSettingOutlastsCustomNames(name: String) {
        func named(_ name: String, _ value: [UInt8], _ time: Int) -> TableHead.Item {
            TableHead.Item(name: Array(name.utf8), value: value, timestamp: Timestamp(rawValue: UInt64(time)))
        }
        var table = head([named(name, [], 2)])
        for index in 0...TableHead.maximumItems { table.merge(named("X-Container-Meta-\(index)", [], index + 3)) }
        table.merge(head([named(name, [1], 1)]))
        #expect(table.metadata.contains(named(name, [], 2)))
    }

    @Test func aMergeKeepsEverySetting() {
        let long = [UInt8](repeating: 1, count: 60_000)
        var table = head((1...8).map { item($0, [1], 1) } + [item(9, [], 2), item(10, long, 3)])
        table.merge(head((11...20).map { item($0, long, 4) }))
        #expect(table.metadata.map(\.name) == (1...20).map { [$0] })
    }

    @Test func aSharedRoomRefusesOnlyGrowth() {
        func header(_ name: UInt8, _ size: Int) -> ObjectHead.Header {
            ObjectHead.Header(name: [name], value: [UInt8](repeating: 1, count: size))
        }
        var table = head([item(1, [UInt8](repeating: 1, count: 60_000), 1), item(2, [], 2)])
        #expect(table.hasSharedRoom(for: [header(3, 30_000)]))
        #expect(!table.hasSharedRoom(for: [header(3, 20_000), header(4, 20_000)]))
        #expect(table.hasSharedRoom(for: [header(1, 60_001)]))
        #expect(table.hasSharedRoom(for: [header(1, 0), header(3, 60_000)]))
        table.merge(item(3, [UInt8](repeating: 1, count: 60_000), 3))
        #expect(table.hasSharedRoom(for: [header(3, 59_000)]))
    }

    @Test func headsTellHowFarTheirContainersAreSynced() throws {
        var head = TableHead(
            account: [1], container: [2], policy: 0, created: .never, put: Timestamp(rawValue: 1), metadata: [])
        let now = Timestamp(ticks: 1_800_000_000 * 100_000)
        #expect(!TableHead.mayBeSynced(head.encoded()) && head.unsentDeletions == nil)
        for name in ["X-Container-Sync-To", "X-Container-Sync-Key"] {
            #expect(!head.isSynced)
            head.merge(TableHead.Item(name: Array(name.utf8), value: [1], timestamp: now))
        }
        #expect(TableHead.mayBeSynced(head.encoded()) && head.isSynced && head.syncPoint == nil)
        #expect(head.unsentDeletions == .never)
        let point = TableHead.SyncPoint(time: Timestamp(rawValue: now.rawValue / 2), lastLook: 7, destination: .max)
        try head.merge(point.header, at: now)
        let decoded = try TableHead(decoding: head.encoded())
        #expect(decoded.syncPoint == point && decoded.unsentDeletions == point.time)
    }
}
