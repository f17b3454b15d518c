import Daemon
import NIOCore
import Synchronization
import Testing

@testable import Proxy

@Suite("The MD5 of a body that streams in")
struct StreamDigestTests {
    @Test("is that of the whole, however it comes in pieces and whoever hashes them", arguments: UInt64(1)...20)
    func agreesWithTheWhole(seed: UInt64) async throws {
        var random = SeededGenerator(seed: seed)
        let body = (0..<200_000).map { _ in UInt8.random(in: 0...255, using: &random) }
        let workers = WorkerPool(threads: 3)
        try workers.start()
        defer { workers.close() }

        let hashed = Mutex(0)
        let (whole, continuation) = AsyncStream.makeStream(of: Void.self)
        let digest = StreamDigest(BodyDigest(), by: workers) { bytes in
            let sum = hashed.withLock { sum in
                sum += bytes
                return sum
            }
            if sum == body.count { continuation.finish() }
        }
        var rest = body[...]
        while !rest.isEmpty {
            let piece = rest.prefix(Int.random(in: 1...20_000, using: &random))
            digest.add(ByteBuffer(bytes: piece))
            rest.removeFirst(piece.count)
        }
        for await _ in whole {}
        #expect(digest.finish() == BodyDigest.md5(ByteBuffer(bytes: body)), "seed \(seed)")
    }
}
