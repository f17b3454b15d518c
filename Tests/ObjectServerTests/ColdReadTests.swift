import class Daemon.WorkerPool
import DeviceLog
import Glibc
import Logging
import NIOCore
import NIOPosix
import Ring
import StorageWire
import Synchronization
import Testing

@testable import ObjectServer

/// Bodies that are partly in memory and partly on the disk.
struct ColdReadTests {
    private static let length = 2 << 20
    private static let piece = 256 << 10

    @Test(arguments: 0..<2 as Range<UInt64>) func piecesArriveInTheOrderInWhichTheyWereAskedFor(seed: UInt64)
        async throws
    {
        let files = HalfColdFileSystem(seed: seed)
        var configuration = Configuration()
        configuration.segmentSize = 1 << 20
        configuration.zeroAhead = 0
        configuration.reserve = 0
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let log = try DeviceLog.open(
            directory: "/device", identity: DeviceIdentity(clusterID: "test", deviceID: 0), fileSystem: files,
            configuration: configuration, logger: logger)
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let body = (0..<Self.length).map { UInt8(truncatingIfNeeded: $0 / Self.piece &* 37 &+ $0) }
        let key = ObjectKey(policy: 0, hash: PathHash(high: 1, low: 2))
        let small = ObjectKey(policy: 0, hash: PathHash(high: 3, low: 4))
        let blob = try log.stageBlob(expectedLength: Int64(Self.length))
        try blob.append(ByteBuffer(bytes: body))
        try blob.seal()
        guard
            case .stored = log.perform(
                .put(key, timestamp: 5, metadata: ByteBuffer(), body: .blob(blob), condition: .none))
        else { throw Unexpected() }

        let server = ObjectServer(
            devices: [0: log], nodes: NoNodes(), sinks: EventLoopSinks(), logger: logger)
        let found = try await read(key, LocalNode(handler: server), group.next())
        #expect(found == body, "seed \(seed)")
        #expect(files.coldReads > 0)
        _ = log.perform(.put(small, timestamp: 5, metadata: ByteBuffer(), body: .inline(ByteBuffer(bytes: body[..<99]))))
        for (key, offset, length, isThere) in [
            (key, 16_380, 4096, true), (key, Self.length - 1, 1, true), (key, 7, Self.piece, true),
            (key, Self.length - 1, 2, false), (small, 90, 9, true), (small, 90, 10, false), (small, 0, 0, false),
            (ObjectKey(policy: 1, hash: key.hash), 0, 1, false),
        ] {
            let address = ObjectAddress(device: 0, policy: key.policy, hash: key.hash)
            let request = StorageRequest.readRange(ReadRange(address: address, offset: Int64(offset), length: length))
            let loop = group.next()
            switch try await loop.flatSubmit({ LocalNode(handler: server).ask(request, within: .seconds(10), on: loop) }).get() {
            case .object(let found): #expect(isThere && found.body == ByteBuffer(bytes: body[offset..<offset + length]))
            case .absent: #expect(!isThere)
            case let other: Issue.record("\(other)")
            }
        }
        var scattered = ReadRange(address: ObjectAddress(device: 0, policy: 0, hash: small.hash), offset: 90, length: 9)
        let offsets = (0..<20).map { $0 * 100_003 }
        scattered.further = (offsets + [Self.length]).map { ReadRange.Part(hash: key.hash, offset: Int64($0), length: 4096) }
        let (request, loop) = (StorageRequest.readRange(scattered), group.next())
        let reply = try await loop.flatSubmit { LocalNode(handler: server).ask(request, within: .seconds(10), on: loop) }.get()
        let blocks: [ByteBuffer?] = offsets.map { ByteBuffer(bytes: body[$0..<$0 + 4096]) }
        #expect(scattered.bodies(in: reply) == [ByteBuffer(bytes: body[90..<99])] + blocks + [nil])
        #expect(files.waitsOnEventLoops == 0)
        log.close()
        try await group.shutdownGracefully()
    }

    /// The index is read without waiting on an event loop, and on a worker where that is not possible.
    @Test func noEventLoopWaitsForTheIndex() async throws {
        let files = HalfColdFileSystem(seed: 3)
        var configuration = Configuration()
        configuration.segmentSize = 1 << 20
        configuration.zeroAhead = 0
        configuration.reserve = 0
        configuration.indexMemory = 0
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let log = try DeviceLog.open(
            directory: "/device", identity: DeviceIdentity(clusterID: "test", deviceID: 0), fileSystem: files,
            configuration: configuration, logger: logger)
        let keys = (0..<40 as Range<UInt64>).map { ObjectKey(policy: 0, hash: PathHash(high: $0 << 58, low: $0)) }
        for key in keys {
            _ = log.perform(.put(key, timestamp: 5, metadata: ByteBuffer(), body: .inline(ByteBuffer(string: "b"))))
        }
        try log.flushIndex()
        while log.statistics().indexFlushes == 0 { try await Task.sleep(for: .milliseconds(1)) }
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let node = LocalNode(
            handler: ObjectServer(
                devices: [0: log], nodes: NoNodes(), sinks: EventLoopSinks(), logger: logger))
        let loop = group.next()
        for key in keys {
            for wanted in [ReadObject.Wanted.version, .body] {
                let address = ObjectAddress(device: 0, policy: 0, hash: key.hash)
                let reply = try await loop.flatSubmit {
                    node.ask(.readObject(ReadObject(address: address, wanted: wanted)), within: .seconds(10), on: loop)
                }.get()
                guard case .object(let object) = reply else {
                    Issue.record("\(reply)")
                    continue
                }
                #expect(object.timestamp.rawValue == 5)
            }
        }
        #expect(files.coldReads > 0)
        #expect(files.waitsOnEventLoops == 0)
        log.close()
        try await group.shutdownGracefully()
    }

    /// Asks for all pieces at once and puts the answers together as they come.
    private func read(_ key: ObjectKey, _ node: LocalNode, _ loop: any EventLoop) async throws -> [UInt8] {
        await withCheckedContinuation { continuation in
            loop.execute {
                let pieces = Pieces(count: Self.length / Self.piece) { continuation.resume(returning: $0) }
                let address = ObjectAddress(device: 0, policy: key.policy, hash: key.hash)
                pieces.call = node.call(
                    .readObject(ReadObject(address: address, wanted: .body)), deadline: .now() + .seconds(30), on: loop,
                    receiver: pieces, tag: 0)
                pieces.next()
            }
        }
    }

    private struct Unexpected: Error {}

    private final class NoNodes: NodeDirectory {
        func node(ofDevice device: UInt16) -> (any StorageNode)? { nil }
    }

    /// Keeps itself through its call until all have come.
    private final class Pieces: CallReceiver {
        var call: (any StorageCall)?
        private let count: Int
        private let done: ([UInt8]) -> Void
        private var bytes: [UInt8] = []
        private var answers = 0
        private var isOpen = false

        init(count: Int, done: @escaping ([UInt8]) -> Void) {
            self.count = count
            self.done = done
        }

        /// Once the object is open and the call is known, whichever comes last.
        func next() {
            guard isOpen, let call else { return }
            for index in 0..<count {
                call.send(
                    .readBody(
                        ReadBody(offset: Int64(index * ColdReadTests.piece), length: ColdReadTests.piece)))
            }
        }

        func received(_ reply: StorageReply, tag: Int) {
            switch reply {
            case .object:
                isOpen = true
                next()
            case .body(let piece):
                bytes += piece.readableBytesView
                answers += 1
            default: answers = count
            }
            if answers == count {
                call?.end()
                call = nil
                done(bytes)
            }
        }
    }
}

/// Files in memory of which every other read has to wait for the disk, for a while that the seed decides.
private final class HalfColdFileSystem: FileSystem {
    private let files = MemoryFileSystem(capacity: 1 << 30)
    fileprivate let random: Mutex<UInt64>
    private let cold = Atomic<Int>(0)
    private let waits = Atomic<Int>(0)

    var coldReads: Int { cold.load(ordering: .relaxed) }

    init(seed: UInt64) { random = Mutex(seed &* 0x9E37_79B9_7F4A_7C15 | 1) }

    fileprivate func draw() -> UInt64 {
        random.withLock { state in
            state ^= state << 13
            state ^= state >> 7
            state ^= state << 17
            return state
        }
    }

    var waitsOnEventLoops: Int { waits.load(ordering: .relaxed) }

    fileprivate func noteWait() {
        if MultiThreadedEventLoopGroup.currentEventLoop != nil { waits.wrappingAdd(1, ordering: .relaxed) }
    }

    fileprivate func noteCold() { cold.wrappingAdd(1, ordering: .relaxed) }

    func createDirectory(_ path: String) throws(FileError) { files.createDirectory(path) }
    func list(_ path: String) throws(FileError) -> [String] { files.list(path) }
    func open(_ path: String, _ mode: OpenMode) throws(FileError) -> any File {
        HalfColdFile(try files.open(path, mode), self)
    }
    func rename(_ path: String, to target: String) throws(FileError) { try files.rename(path, to: target) }
    func remove(_ path: String) throws(FileError) { try files.remove(path) }
    func syncDirectory(_ path: String) throws(FileError) { files.syncDirectory(path) }
    func space(at path: String) throws(FileError) -> (free: Int64, total: Int64) { files.space(at: path) }
    func lock(_ path: String) throws(FileError) -> any File { try files.lock(path) }
}

private final class HalfColdFile: File {
    private let file: any File
    private let system: HalfColdFileSystem

    init(_ file: any File, _ system: HalfColdFileSystem) {
        self.file = file
        self.system = system
    }

    func length() throws(FileError) -> Int64 { try file.length() }

    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(FileError) -> Int {
        system.noteWait()
        usleep(UInt32(system.draw() >> 32 % 3000))
        return try file.read(into: buffer, at: offset)
    }

    func readIfCached(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(FileError) -> Int? {
        if system.draw() >> 40 & 1 == 0 {
            system.noteCold()
            return nil
        }
        return try file.read(into: buffer, at: offset)
    }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws(FileError) {
        try file.write(bytes, at: offset)
    }
    func sync() throws(FileError) { try file.sync() }
    func allocate(at offset: Int64, count: Int64) throws(FileError) { try file.allocate(at: offset, count: count) }
}
