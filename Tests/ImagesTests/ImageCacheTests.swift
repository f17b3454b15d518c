import Daemon
import Glibc
import NIOCore
import PlatformKit
import Ring
import Synchronization
import Testing

@testable import Images

/// Images in front of the store.
struct ImageCacheTests {
    private let stores = MemoryStores()
    /// Two whole blocks and a part of one.
    private let bytes = (0..<(600 << 10)).map { UInt8(truncatingIfNeeded: $0 &* 7 &+ $0 >> 9) }

    private func open(cache: Int64 = 10 << 20, isBusy: Bool = false) throws -> (ImageCaller, image: String) {
        let ask = try ImageCaller(stores, cache: cache, isBusy: isBusy)
        let image = try ask.make()
        try ask.send(bytes, to: image)
        return (ask, image)
    }

    @Test func whatIsReadOftenComesHere() throws {
        let (ask, image) = try open()
        for _ in 0..<2 {
            try ask.service.sweep { true }
            #expect(ask.files == [])
            #expect(try ask.bytes(of: image) == bytes)
        }
        try ask.service.sweep { true }
        #expect(ask.files == ["\(image).blocks"])
        stores.all[0].fail(Fault(503, "away"))
        #expect(try ask.bytes(of: image) == bytes)
        for (first, last) in [(0, 0), (1, 262_143), (262_143, 262_144), (262_144, 599 << 10), (300_000, 614_399)] {
            let part = try ask.bytes(of: image, headers: "Range: bytes=\(first)-\(last)\r\n")
            #expect(part == Array(bytes[first...last]), "\(first)-\(last)")
        }
        try ask.restart()
        #expect(try ask.bytes(of: image) == bytes)
        let listed = try ask("GET", "/v2/cache").body?["cached_images"]?.array?.first
        #expect(listed?["image_id"]?.string == image && listed?["hits"] == 1)
        #expect(listed?["size"] == .integer(bytes.count))
        _ = try ask("DELETE", "/v2/images/\(image)")
        #expect(ask.files == [])
    }

    @Test func damageIsFound() throws {
        let (ask, image) = try open()
        #expect(try ask("PUT", "/v2/cache/\(image)").status == 202)
        let file = Glibc.open("\(ask.cache)/\(image).blocks", O_WRONLY)
        #expect(pwrite(file, [0, 1, 2, 3], 4, 300_000) == 4)
        close(file)
        #expect(try ask.bytes(of: image) == bytes, "the store goes on")
        #expect(ask.files == [])
    }

    @Test func aFileThatWasCutOffIsNotRead() throws {
        let (ask, image) = try open()
        #expect(try ask("PUT", "/v2/cache/\(image)").status == 202)
        #expect(truncate("\(ask.cache)/\(image).blocks", 1000) == 0)
        try ask.restart()
        #expect(try ask.bytes(of: image, headers: "Range: bytes=600000-600009\r\n") == Array(bytes[600_000..<600_010]))
    }

    @Test func aKilledProcessLeavesNothingHalf() throws {
        let (ask, image) = try open(isBusy: true)
        #expect(try ask("PUT", "/v2/cache/\(image)").status == 202)
        try AtomicFile.write([1, 2, 3], to: "\(ask.cache)/\(image).draft")
        #expect(ask.files == ["\(image).draft", "\(image).wanted"])
        try ask.restart()
        #expect(ask.files == ["\(image).wanted"])
        #expect(try ask("GET", "/v2/cache").body?["queued_images"] == [.string(image)])
        #expect(try ask("DELETE", "/v2/cache").status == 204)
        #expect(ask.files == [])
    }

    @Test func administratorsLookAfterIt() throws {
        let (ask, image) = try open()
        let empty = try ask.make()
        #expect(try ask.status("PUT", "/v2/cache/\(empty)") == 400)
        #expect(try ask.status("PUT", "/v2/cache/none") == 404)
        #expect(try ask.status("DELETE", "/v2/cache/\(image)") == 404)
        try AtomicFile.write([], to: "\(ask.cache)/kept.wanted")
        #expect(try ask.status("DELETE", "/v2/cache/kept") == 404, "only what it knows of")
        #expect(ask.files == ["kept.wanted"])
        unlink("\(ask.cache)/kept.wanted")
        #expect(try ask.status("PUT", "/v2/cache/\(image)") == 202)
        #expect(try ask.status("DELETE", "/v2/cache", headers: "x-image-cache-clear-target: all\r\n") == 400)
        #expect(try ask.status("DELETE", "/v2/cache", headers: "x-image-cache-clear-target: queue\r\n") == 204)
        #expect(ask.files == ["\(image).blocks"])
        #expect(try ask.status("DELETE", "/v2/cache/\(image)") == 204)
        #expect(ask.files == [])
        _ = try ask("PUT", "/v2/cache/\(image)")
        #expect(try ask("POST", "/v2/cache/prune").body == ["total_files_pruned": 0, "total_bytes_pruned": 0])
        truncate("\(ask.cache)/\(image).blocks", 1000)
        #expect(try ask.status("POST", "/v2/cache/clean") == 200)
        #expect(ask.files == [])
        #expect(try ImageCaller().status("GET", "/v2/cache") == 404, "there is none")
    }

    @Test func whatIsLargerThanTheCacheStaysAway() throws {
        let (ask, image) = try open(cache: 500 << 10)
        #expect(try ask.status("PUT", "/v2/cache/\(image)") == 202)
        #expect(ask.files == [])
    }

    @Test func whatWasUsedLastStays() throws {
        let (ask, _) = try open()
        let clock = Moments()
        let cache = try ImageCache(directory: ask.cache, most: { clock.most }, now: { clock.next() })
        func put(_ id: String) throws {
            let draft = try #require(try cache.draft(id, size: 400))
            try draft.write(ByteBuffer(repeating: 1, count: 400))
            try cache.keep(draft, as: id, size: 400)
        }
        try put("a")
        try put("b")
        #expect(cache.open("a", counts: true)?.size == 400)
        try put("c")
        #expect(ask.files == ["a.blocks", "c.blocks"])
        clock.limit(to: 500)
        #expect(cache.prune() == (1, 400))
        #expect(ask.files == ["c.blocks"])
    }
}

/// Another second each time, and a limit that changes.
private final class Moments: Sendable {
    private let state = Mutex<(time: Int64, most: Int64)>((0, 1000))

    var most: Int64 { state.withLock { $0.most } }
    func limit(to most: Int64) { state.withLock { $0.most = most } }

    func next() -> Int64 {
        state.withLock { state in
            state.time += 1
            return state.time
        }
    }
}
