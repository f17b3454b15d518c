import Daemon
import NIOCore
import Synchronization
import Testing

@testable import PlatformKit

/// What goes between event loops and threads. Each test plays both with threads of its own.
final class HandoverTests: Sendable {
    private let threads = WorkerPool(threads: 2)

    init() throws { try threads.start() }

    deinit { threads.close() }

    /// Runs it on a thread, and waits for what it returns.
    private func run<Value: Sendable>(_ body: @escaping @Sendable () -> Value) async -> Value {
        await withCheckedContinuation { continuation in
            threads.submit { _ in continuation.resume(returning: body()) }
        }
    }

    @Test func bytesComeInOrderAndInBlocks() async {
        let resumed = Atomic(0)
        let inbox = Inbox(isPaused: true) { resumed.wrappingAdd(1, ordering: .relaxed) }
        let (count, length) = (50_000, 100)
        async let taken = run {
            var (bytes, chunks) = ([UInt8](), 0)
            while let chunk = try? inbox.next() {
                bytes += chunk.readableBytesView
                chunks += 1
            }
            return (bytes, chunks)
        }
        let pauses = await run {
            var pauses = 0
            for number in 0..<count {
                let chunk = ByteBuffer(repeating: UInt8(truncatingIfNeeded: number), count: length)
                if inbox.push(chunk) { pauses += 1 }
            }
            inbox.end()
            return pauses
        }
        let (bytes, chunks) = await taken
        #expect(bytes.count == count * length)
        #expect(bytes.indices.allSatisfy { bytes[$0] == UInt8(truncatingIfNeeded: $0 / length) })
        #expect(chunks <= count)
        // Whoever was told to pause is told to go on, unless it was the end.
        #expect(resumed.load(ordering: .relaxed) <= pauses + 1)
    }

    @Test func nothingIsNoChunk() throws {
        let inbox = Inbox {}
        #expect(!inbox.push(ByteBuffer()))
        _ = inbox.push(ByteBuffer(bytes: [1]))
        _ = inbox.push(ByteBuffer())
        inbox.end()
        #expect(try inbox.next() == ByteBuffer(bytes: [1]))
        #expect(try inbox.next() == nil)
    }

    @Test func whatIsFullPauses() throws {
        let resumed = Atomic(0)
        let inbox = Inbox { resumed.wrappingAdd(1, ordering: .relaxed) }
        let mebibyte = ByteBuffer(repeating: 1, count: 1 << 20)
        #expect(!inbox.push(mebibyte))
        #expect(inbox.push(mebibyte))
        #expect(!inbox.push(mebibyte), "it was told already")
        for _ in 0..<2 { _ = try inbox.next() }
        #expect(resumed.load(ordering: .relaxed) == 0)
        _ = try inbox.next()
        #expect(resumed.load(ordering: .relaxed) == 1)
    }

    @Test func whoIsGoneLeavesNobodyWaiting() async {
        let inbox = Inbox {}
        async let end = run { (try? inbox.next()) == nil }
        inbox.end(Fault(400, "gone"))
        #expect(await end)
        #expect(throws: Fault.self) { try inbox.next() }
        let gate = Gate(isOpen: false)
        async let passed = run { gate.pass() }
        gate.end(Fault(503, "gone"))
        #expect(await !passed)
        #expect(throws: Fault.self) { try gate.waitForEnd() }
    }

    @Test func aGateLetsAsManyPassAsHaveGoneOn() async {
        let gate = Gate(isOpen: false)
        let passed = Atomic(0)
        async let all = run {
            while gate.pass() { passed.wrappingAdd(1, ordering: .relaxed) }
        }
        for _ in 0..<3 { gate.open() }
        while passed.load(ordering: .relaxed) < 3 { await Task.yield() }
        gate.end()
        await all
        #expect(passed.load(ordering: .relaxed) == 3)
    }
}
