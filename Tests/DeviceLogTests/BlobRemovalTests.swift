import Foundation
import Testing

@testable import DeviceLog

@Suite("Space of blobs that are needed no more")
struct BlobRemovalTests {
    private static let megabyte: Int64 = 1 << 20
    private static let start: UInt64 = 100_000_000_000

    private let directory = TemporaryDirectory()
    private let blobs: BlobFiles

    init() throws {
        try POSIXFileSystem().createDirectory("\(directory.path)/blobs")
        var configuration = Configuration()
        configuration.maximumSpareBlobs = 0
        blobs = BlobFiles(
            directory: "\(directory.path)/blobs", fileSystem: POSIXFileSystem(), first: 1, configuration: configuration)
    }

    private func make(megabytes: Int) throws -> (id: UInt64, file: any File) {
        let (id, file) = try blobs.create()
        let bytes = [UInt8](repeating: 1, count: megabytes << 20)
        try bytes.withUnsafeBytes { try file.write($0, at: 0) }
        return (id, file)
    }

    /// Turns by a clock that says that each piece took this long, until none is left or there were as many as allowed.
    private func turns(
        _ ids: [UInt64], pieceTakes: UInt64, atMost: Int = 1000, isUrgent: Bool = false
    ) -> (turns: Int, rests: [Int]) {
        var now = Self.start
        var removal = BlobRemoval(now: now - 60_000_000_000)
        var waiting = ids
        var rests: [Int] = []
        repeat {
            removal.takeTurn(
                blobs, isUrgent: isUrgent, mayKeep: false,
                clock: {
                    defer { now += pieceTakes }
                    return now
                }, next: { waiting.popLast() })
            rests.append(removal.rest(now: now - pieceTakes))
            now += 1_000_000_000
        } while removal.isUnderWay && rests.count < atMost
        return (rests.count, rests)
    }

    @Test("goes back a piece at a time, with rests as long as that took")
    func rests() throws {
        let ids = try (0..<2).map { _ in try make(megabytes: 16).id }
        let (turns, rests) = turns(ids, pieceTakes: 20_000_000)
        #expect(turns == 9)
        #expect(rests.dropLast().allSatisfy { $0 == 21 }, "\(rests)")
        for id in ids { #expect(try blobs.detach(id) == nil) }
    }

    @Test("goes back without rests where it is needed")
    func hurries() throws {
        let (_, rests) = turns([try make(megabytes: 16).id], pieceTakes: 20_000_000, isUrgent: true)
        #expect(rests.allSatisfy { $0 == 0 })
    }

    @Test("stays whole for who still reads it, and goes back afterwards")
    func leavesReaders() throws {
        var (id, file): (UInt64, (any File)?) = try make(megabytes: 8)
        // O_PATH shows what becomes of the file, and counts neither as a reader nor as a name.
        let observer = open(blobs.path(id), 0o10000000)
        defer { close(observer) }
        func length() throws -> Int {
            var status = stat()
            try #require(fstat(observer, &status) == 0)
            return Int(status.st_size)
        }

        var removal = BlobRemoval(now: 0)
        var now = Self.start
        func takeTurns(_ waiting: [UInt64]) {
            var waiting = waiting
            for _ in 0..<5 {
                removal.takeTurn(
                    blobs, isUrgent: true, mayKeep: false,
                    clock: {
                        now += 6_000_000; return now
                    }, next: { waiting.popLast() })
            }
        }
        takeTurns([id])
        #expect(!removal.isUnderWay)
        #expect(try length() == 8 << 20)
        #expect(try file?.length() == 8 * Self.megabyte)
        file = nil
        takeTurns([])
        #expect(!removal.isUnderWay)
        #expect(try length() == 0)
    }

    @Test("waits until a start is over")
    func waitsForTheStart() throws {
        let id = try make(megabytes: 1).id
        var removal = BlobRemoval(now: Self.start)
        removal.takeTurn(blobs, isUrgent: false, mayKeep: true, clock: { Self.start + 1_000_000_000 }, next: { id })
        #expect(try blobs.open(id).length() == Self.megabyte)
    }

    @Test("is looked for again soon after some has gone, and otherwise announced")
    func followsUp() throws {
        var removal = BlobRemoval(now: 0)
        #expect(removal.pause(now: 0) != nil)
        var waiting = [try make(megabytes: 1).id]
        let pauses = (0..<2).map { _ in
            removal.takeTurn(blobs, isUrgent: false, mayKeep: false, clock: { Self.start }, next: { waiting.popLast() })
            return removal.pause(now: Self.start)
        }
        #expect(pauses == [20, nil])
    }

    @Test("keeps files for other blobs until the space is needed")
    func givesUpSpares() throws {
        var configuration = Configuration()
        configuration.maximumSpareBlobs = 16 * Self.megabyte
        let blobs = BlobFiles(
            directory: blobs.directory, fileSystem: POSIXFileSystem(), first: 1, configuration: configuration)
        let (id, file) = try blobs.create()
        try file.allocate(at: 0, count: 8 * Self.megabyte)
        var removal = BlobRemoval(now: 0)
        var waiting = [id]
        removal.takeTurn(blobs, isUrgent: false, mayKeep: true, clock: { Self.start }, next: { waiting.popLast() })
        #expect(blobs.hasSpares)
        #expect(!removal.isUnderWay)
        removal.takeTurn(blobs, isUrgent: false, mayKeep: false, clock: { Self.start + 1_000_000_000 }, next: { nil })
        #expect(!blobs.hasSpares)
    }
}
