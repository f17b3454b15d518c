import Access
import Daemon
import NIOCore
import S3Protocol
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
        let digest = StreamDigest(BodyDigest(), by: DigestLanes(workers)) { bytes in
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

    @Test("has the SHA-256 of bodies that share lanes", arguments: 1...8)
    func sha256InLanes(count: Int) {
        var random = SeededGenerator(seed: UInt64(count))
        let digests = (0..<count).map { BodyDigest(withSHA256: $0 != 5) }
        var expected = digests.map { _ in RunningChecksum(.sha256) }
        func piece(_ length: Int, of index: Int) -> ByteBuffer {
            let bytes = (0..<length).map { _ in UInt8.random(in: 0...255, using: &random) }
            bytes.withUnsafeBytes { expected[index].update($0) }
            return ByteBuffer(bytes: bytes)
        }
        for length in [0, 1, 55, 56, 63, 64, 65, 1000, 4096] {
            BodyDigest.update(digests, with: digests.indices.map { piece(length, of: $0) }, length: length)
            for index in digests.indices { digests[index].update(piece(Int.random(in: 0...130, using: &random), of: index)) }
        }
        for index in digests.indices { #expect(digests[index].sha256 == (index == 5 ? nil : expected[index].finish())) }
    }

    @Test("is right for each of many bodies that share lanes", arguments: [2, 3, 8, 21])
    func bodiesShareLanes(count: Int) {
        var random = SeededGenerator(seed: UInt64(count))
        let jobs = Mutex<[WorkerPool.Work]>([])
        let lanes = DigestLanes(WorkerPool { work in jobs.withLock { $0.append(work) } })
        let hashed = Mutex(0)
        let streams = (0..<count).map { _ in
            StreamDigest(BodyDigest(), by: lanes) { bytes in hashed.withLock { $0 += bytes } }
        }
        func runJobs() { while let job = jobs.withLock({ $0.popLast() }) { job(.active) } }

        let source = (0..<90_000).map { UInt8($0 % 251) }
        var bodies = [[UInt8]](repeating: [], count: count)
        for _ in 0..<count * 20 {
            let index = Int.random(in: 0..<count, using: &random)
            let length = [0, 1, 63, 64, 1000, 80_000].randomElement(using: &random) ?? 0
            let piece = Array(source.dropFirst(Int.random(in: 0..<9000, using: &random)).prefix(length))
            bodies[index] += piece
            streams[index].add(ByteBuffer(bytes: piece))
            #expect(jobs.withLock { $0.count } == 1)
            if Int.random(in: 0..<count * 5, using: &random) == 0 { runJobs() }
        }
        runJobs()
        #expect(hashed.withLock { $0 } == bodies.reduce(0) { $0 + $1.count })
        #expect(streams.map { $0.finish() } == bodies.map { BodyDigest.md5($0) })
    }

    @Test("matches RFC 1321")
    func knownDigest() {
        let text = String(repeating: "1234567890", count: 8)
        #expect(ByteText.hex(BodyDigest.md5(Array(text.utf8))) == Array("57edf4a22be3c955ac49da2e2107b67a".utf8))
    }
}
