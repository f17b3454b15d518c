import Logging
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import NBD

/// A device in memory whose requests can be held back.
final class TestDevice: BlockDevice {
    struct State {
        var bytes = ByteBuffer(repeating: 0, count: 1 << 16)
        var calls: [String] = []
        var failure: NBDError?
        var isHolding = false
        var held: [@Sendable () -> Void] = []
    }

    let size: Int64 = 1 << 40
    let isReadOnly: Bool
    let state = Mutex(State())

    init(isReadOnly: Bool = false) { self.isReadOnly = isReadOnly }

    var calls: [String] { state.withLock { $0.calls } }

    func read(_ range: Range<Int64>, then: @escaping DeviceCompletion<[ByteBuffer]>) {
        let bytes = state.withLock { $0.bytes.getSlice(at: Int(range.lowerBound), length: range.count) }
        finish("read \(range)", [bytes ?? ByteBuffer(repeating: 0, count: range.count)], then)
    }

    func write(_ bytes: ByteBuffer, at offset: Int64, then: @escaping DeviceCompletion<Void>) {
        state.withLock { _ = $0.bytes.setBuffer(bytes, at: Int(offset)) }
        finish("write \(offset)", (), then)
    }

    func zero(_ range: Range<Int64>, then: @escaping DeviceCompletion<Void>) { finish("zero \(range)", (), then) }

    func flush(then: @escaping DeviceCompletion<Void>) { finish("flush", (), then) }

    /// Every second run of 100 bytes is allocated.
    func allocatedRanges(in range: Range<Int64>, limit: Int) -> [Range<Int64>] {
        let starts = stride(from: Int64(100), to: range.upperBound, by: 200).lazy
        let runs = starts.map { ($0..<$0 + 100).clamped(to: range) }.filter { !$0.isEmpty }
        return Array(runs.prefix(limit))
    }

    private func finish<Value: Sendable>(_ call: String, _ value: Value, _ then: @escaping DeviceCompletion<Value>) {
        let (failure, isHolding) = state.withLock { state in
            state.calls.append(call)
            return (state.failure, state.isHolding)
        }
        let complete: @Sendable () -> Void = {
            if let failure { then(.failure(failure)) } else { then(.success(value)) }
        }
        if isHolding { state.withLock { $0.held.append(complete) } } else { complete() }
    }
}

/// Speaks the protocol byte by byte to a connection without a socket.
final class TestClient {
    let device: TestDevice
    let channel = EmbeddedChannel()
    private var received = ByteBuffer()

    init(_ device: TestDevice = TestDevice(), flags: UInt32 = 3) throws {
        self.device = device
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        try channel.pipeline.syncOperations.addHandler(
            NBDConnection(device: device, name: "volume", eventLoop: channel.eventLoop, logger: logger))
        try channel.connect(to: SocketAddress(unixDomainSocketPath: "unused")).wait()
        let greeting = try take(18)
        #expect(greeting == ByteBuffer(string: "NBDMAGICIHAVEOPT\0\u{3}"))
        try send(ByteBuffer(integer: flags))
    }

    /// A client in the transmission phase.
    static func connected(_ device: TestDevice = TestDevice(), isStructured: Bool = true) throws -> TestClient {
        let client = try TestClient(device)
        if isStructured {
            _ = try client.option(8)
            _ = try client.option(10, strings("", then: ByteBuffer(integer: UInt32(1)), strings("base:allocation")))
        }
        _ = try client.option(7, strings("volume", then: ByteBuffer(integer: UInt16(0))))
        return client
    }

    /// A string with its length, followed by other fields.
    static func strings(_ string: String, then rest: ByteBuffer...) -> ByteBuffer {
        var bytes = ByteBuffer(integer: UInt32(string.utf8.count))
        bytes.writeString(string)
        for part in rest { bytes.writeImmutableBuffer(part) }
        return bytes
    }

    static func request(
        _ command: UInt16, at offset: UInt64 = 0, length: UInt32 = 0, flags: UInt16 = 0, cookie: UInt64 = 7,
        payload: String = ""
    ) -> ByteBuffer {
        var bytes = ByteBuffer()
        bytes.writeMultipleIntegers(UInt32(0x2560_9513), flags, command, cookie, offset, length)
        bytes.writeString(payload)
        return bytes
    }

    func send(_ bytes: ByteBuffer) throws {
        try channel.writeInbound(bytes)
        try collect()
    }

    /// The bytes that have arrived and were not taken yet.
    func available() throws -> Int {
        try collect()
        return received.readableBytes
    }

    func take(_ count: Int) throws -> ByteBuffer {
        try collect()
        let bytes = received.readSlice(length: count)
        return try #require(bytes)
    }

    func integer<Value: FixedWidthInteger>(_: Value.Type) throws -> Value {
        let value = try take(Value.bitWidth / 8).getInteger(at: 0, as: Value.self)
        return try #require(value)
    }

    func sendOption(_ number: UInt32, _ data: ByteBuffer = ByteBuffer()) throws {
        var bytes = ByteBuffer(string: "IHAVEOPT")
        bytes.writeMultipleIntegers(number, UInt32(data.readableBytes))
        bytes.writeImmutableBuffer(data)
        try send(bytes)
    }

    /// Sends an option and returns its replies, each as its type and its data in hexadecimal.
    func option(_ number: UInt32, _ data: ByteBuffer = ByteBuffer()) throws -> [String] {
        try sendOption(number, data)
        var replies: [String] = []
        while try available() > 0 {
            let (magic, echoed) = (try integer(UInt64.self), try integer(UInt32.self))
            #expect(magic == 0x3_E889_0455_65A9 && echoed == number)
            let type = String(try integer(UInt32.self), radix: 16)
            let length = Int(try integer(UInt32.self))
            replies.append(type + ":" + (try take(length).hexDump(format: .compact)))
        }
        return replies
    }

    /// The next structured reply.
    func chunk() throws -> (cookie: UInt64, type: UInt16, data: String) {
        let (magic, flags) = (try integer(UInt32.self), try integer(UInt16.self))
        #expect(magic == 0x668E_33EF && flags == 1)
        let (type, cookie) = (try integer(UInt16.self), try integer(UInt64.self))
        let length = Int(try integer(UInt32.self))
        return (cookie, type, try take(length).hexDump(format: .compact))
    }

    /// Sends a request and returns its structured reply as its type and its data in hexadecimal.
    func exchange(_ request: ByteBuffer) throws -> String {
        try send(request)
        let reply = try chunk()
        return "\(reply.type):\(reply.data)"
    }

    private func collect() throws {
        channel.embeddedEventLoop.run()
        while let bytes = try channel.readOutbound(as: ByteBuffer.self) { received.writeImmutableBuffer(bytes) }
    }
}
