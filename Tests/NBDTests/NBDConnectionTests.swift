import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import NBD

@Suite struct NegotiationTests {
    private let noRequests = ByteBuffer(integer: UInt16(0))

    @Test func goDescribesTheExport() throws {
        let replies = try TestClient().option(7, TestClient.strings("", then: noRequests))
        #expect(replies == ["3:00000000010000000000096d", "3:0003000000010000100002000000", "1:"])
    }

    @Test func aReadOnlyExportOffersNoWrites() throws {
        let client = try TestClient(TestDevice(isReadOnly: true))
        #expect(try client.option(6, TestClient.strings("", then: noRequests)).first == "3:000000000100000000000107")
    }

    @Test(arguments: [(UInt32(1), 134), (UInt32(3), 10)])
    func oldClientsSelectTheExportByName(flags: UInt32, length: Int) throws {
        let client = try TestClient(flags: flags)
        try client.sendOption(1, ByteBuffer(string: "volume"))
        #expect(try client.available() == length)
        #expect(try client.integer(UInt64.self) == 1_099_511_627_776)
    }

    @Test func badOptionsAreRefusedAndNegotiationGoesOn() throws {
        let client = try TestClient()
        let query = TestClient.strings("", then: ByteBuffer(integer: UInt32.max))
        #expect(try client.option(5) == ["80000001:"])
        #expect(try client.option(999, noRequests) == ["80000001:"])
        #expect(try client.option(7, TestClient.strings("other", then: noRequests)) == ["80000006:"])
        #expect(try client.option(7, ByteBuffer(integer: UInt32.max)) == ["80000003:"])
        #expect(try client.option(8, noRequests) == ["80000003:"])
        #expect(try client.option(9, query) == ["80000003:"])
        #expect(try client.option(10, TestClient.strings("", then: ByteBuffer(integer: UInt32(0)))) == ["80000003:"])
        #expect(try client.option(3) == ["2:00000006766f6c756d65", "1:"])
        #expect(try client.option(2) == ["1:"])
        #expect(!client.channel.isActive)
    }

    @Test func violationsCloseTheConnection() throws {
        #expect(try !TestClient(flags: 0).channel.isActive)
        #expect(try !TestClient(flags: 7).channel.isActive)
        let badMagic = ByteBuffer(repeating: 1, count: 16)
        let tooLong = ByteBuffer(string: "IHAVEOPT\0\0\0\u{7}\u{7f}\0\0\0")
        let unknownName = ByteBuffer(string: "IHAVEOPT\0\0\0\u{1}\0\0\0\u{1}x")
        for bytes in [badMagic, tooLong, unknownName] {
            let client = try TestClient()
            try client.send(bytes)
            #expect(!client.channel.isActive)
        }
    }

    @Test func onlyAnUnfinishedNegotiationTimesOut() throws {
        let clients = [try TestClient(), try TestClient.connected()]
        for client in clients { client.channel.embeddedEventLoop.advanceTime(by: .minutes(1)) }
        #expect(clients.map(\.channel.isActive) == [false, true])
    }
}

@Suite struct TransmissionTests {
    @Test func unalignedRequestsMayArriveByteByByte() throws {
        let client = try TestClient.connected()
        for byte in TestClient.request(1, at: 3, length: 5, payload: "hello").readableBytesView {
            try client.send(ByteBuffer(integer: byte))
        }
        #expect(try client.chunk().type == 0)
        #expect(try client.exchange(TestClient.request(0, at: 2, length: 3)) == "1:0000000000000002006865")
    }

    @Test func simpleRepliesCarryDataAndErrors() throws {
        let client = try TestClient.connected(isStructured: false)
        try client.send(TestClient.request(0, length: 2))
        #expect(try client.take(18).hexDump(format: .compact) == "674466980000000000000000000000070000")
        try client.send(TestClient.request(7, length: 2))
        #expect(try client.take(16).hexDump(format: .compact) == "67446698000000160000000000000007")
    }

    @Test func forceUnitAccessFlushesAfterTheChange() throws {
        let client = try TestClient.connected()
        #expect(try client.exchange(TestClient.request(1, length: 1, flags: 1, payload: "x")) == "0:")
        #expect(try client.exchange(TestClient.request(4, at: 1, length: 2)) == "0:")
        #expect(try client.exchange(TestClient.request(6, at: 1, length: .max, flags: 19)) == "0:")
        #expect(client.device.calls == ["write 0", "flush", "zero 1..<3", "zero 1..<4294967296", "flush"])
    }

    @Test func blockStatusAlternatesHolesAndData() throws {
        let client = try TestClient.connected()
        let all = try client.exchange(TestClient.request(7, at: 50, length: 200))
        #expect(all == "5:00000001000000320000000300000064000000000000003200000003")
        #expect(
            try client.exchange(TestClient.request(7, at: 150, length: 900, flags: 8)) == "5:000000010000003200000000")
        let cutOff = try client.exchange(TestClient.request(7, length: .max))
        #expect(cutOff.hasSuffix("0000006400000000") && cutOff.count < 100_000)
    }

    @Test func badRequestsGetAnErrorAndReachNoDevice() throws {
        let client = try TestClient.connected()
        let invalid = [
            TestClient.request(0, at: .max, length: 1), TestClient.request(0, at: 1 << 40, length: 1),
            TestClient.request(0, at: UInt64(Int64.max), length: 9), TestClient.request(0, length: .max),
            TestClient.request(99), TestClient.request(3, length: 1), TestClient.request(7),
            TestClient.request(4, at: 1 << 40, length: 1), TestClient.request(1, length: 1, flags: 64, payload: "x"),
        ]
        for request in invalid { #expect(try client.exchange(request) == "32769:000000160000") }
        let pastTheEnd = TestClient.request(1, at: 1 << 40, length: 1, payload: "x")
        #expect(try client.exchange(pastTheEnd) == "32769:0000001c0000")
        let readOnly = try TestClient.connected(TestDevice(isReadOnly: true))
        for request in [TestClient.request(1, length: 1, payload: "x"), TestClient.request(4), TestClient.request(6)] {
            #expect(try readOnly.exchange(request) == "32769:000000010000")
        }
        #expect(client.device.calls.isEmpty && readOnly.device.calls.isEmpty)
    }

    @Test func aFailedDurableWriteReportsTheError() throws {
        let client = try TestClient.connected()
        client.device.state.withLock { $0.failure = .noSpace }
        #expect(try client.exchange(TestClient.request(1, length: 1, flags: 1, payload: "x")) == "32769:0000001c0000")
    }

    @Test func malformedRequestsCloseTheConnection() throws {
        for request in [ByteBuffer(repeating: 0, count: 28), TestClient.request(1, length: .max)] {
            let client = try TestClient.connected()
            try client.send(request)
            #expect(!client.channel.isActive && client.device.calls.isEmpty)
        }
    }

    @Test func repliesComeInAnyOrderAndBeforeTheDisconnect() throws {
        let client = try TestClient.connected()
        client.device.state.withLock { $0.isHolding = true }
        try client.send(TestClient.request(0, length: 1, cookie: 1))
        try client.send(TestClient.request(3, cookie: 2))
        try client.send(TestClient.request(2))
        #expect(client.channel.isActive)
        for complete in client.device.state.withLock({ $0.held }).reversed() { complete() }
        let cookies = [try client.chunk().cookie, try client.chunk().cookie]
        #expect(cookies == [2, 1] && !client.channel.isActive)
    }

    @Test(arguments: [(UInt32(1), NBDLimits.requestsInFlight), (UInt32(4 << 20), 2)])
    func requestsInProgressAreLimited(length: UInt32, limit: Int) throws {
        let client = try TestClient.connected()
        client.device.state.withLock { $0.isHolding = true }
        for _ in 0..<limit + 5 { try client.send(TestClient.request(0, length: length)) }
        #expect(client.device.calls.count == limit)
        let first = client.device.state.withLock { $0.held[0] }
        first()
        #expect(client.device.calls.count == limit + 1)
    }
}
