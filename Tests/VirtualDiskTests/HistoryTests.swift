import Daemon
import NIOCore
import TestRun
import Testing

@testable import VirtualDisk

@Suite struct HistoryTests {
    @Test(arguments: UInt64(1)...16)
    func disksAndSnapshotsMatchAByteArray(seed: UInt64) throws {
        let history = History(seed: seed)
        for _ in 0..<120 { try history.step() }
        try history.checkEverything()
        try history.deleteEverything()
    }

    @Test(arguments: UInt64(1)...TestRun.rounds(16))
    func aRewindHasEveryFlushedWriteAndNoLaterOne(seed: UInt64) throws {
        let history = History(seed: seed)
        for _ in 0..<160 {
            try history.step()
            try history.useRewinding()
        }
        #expect(history.rewinds > 0)
        try history.checkEverything()
        try history.deleteEverything()
    }
}

/// Random operations by several processes, with crashes and lost responses, checked against plain byte arrays.
///
/// Races are made by running one process's work between two requests of another.
private final class History {
    private final class Disk {
        let id: String
        var size: Int
        var session: DiskSession?
        var store: FaultyStore?
        /// What a crash may leave, oldest first: the flushed contents, then those after each further block written.
        var states: [ByteBuffer]
        /// The possible states at moments of its history; `nil` without a rewind window.
        var past: [(time: Int64, states: [ByteBuffer])]?

        init(id: String, size: Int, contents: ByteBuffer) {
            self.id = id
            self.size = size
            states = [contents]
        }

        var contents: ByteBuffer { states[states.count - 1] }
    }

    private struct Snapshot {
        var id: String
        var disk: Disk
        var size: Int
        var contents: ByteBuffer
    }

    /// The part of each disk that is used. It spans the boundary between two regions of the map.
    private static let window = ((1 << 20) - 24_576)..<((1 << 20) + 24_576)

    private var random: SeededGenerator
    /// It advances whenever it is read.
    private let clock: WallClock
    private let base: MemoryDiskStore
    private(set) var rewinds = 0
    private let keys = KeyCounter()
    private var disks: [Disk] = []
    private var snapshots: [Snapshot] = []
    private var snapshotCount = 0
    private var isInterleaving = false

    init(seed: UInt64) {
        random = SeededGenerator(state: seed)
        let ticks = KeyCounter()
        clock = WallClock { ticks.next() }
        base = MemoryDiskStore(clock: clock)
    }

    func useRewinding() throws {
        guard let disk = disks.randomElement(using: &random) else { return }
        let now = Int64(clock.ticks) * 10
        let window: Int64 = disk.id == "disk-0" ? 20_000 : 3000
        guard let past = disk.past else {
            try operate { try $0.keepHistory(of: disk.id, for: window) }
            disk.past = []
            return
        }
        // The margin is for the time that a rewind takes.
        disk.past = past.filter { $0.time > now - window + 1500 } + [(now, disk.states)]
        guard let moment = disk.past?.randomElement(using: &random) else { return }
        switch number(below: 40) {
        case 0:
            try operate { try $0.dropHistory(of: disk.id) }
            disk.past = nil
        case 1:
            try operate { try $0.shortenHistory(of: disk.id, to: moment.time) }
            disk.past?.removeAll { $0.time < moment.time }
        case 2..<10:
            rewinds += 1
            let id = "rewind-\(rewinds)"
            try operate { try $0.snapshot(disk.id, at: moment.time, as: id) }
            let found = try library(FaultyStore(base)).openSnapshot(id).read(Self.window)
            let isPossible = moment.states.contains(found)
            try #require(isPossible, "not what the disk held then")
            // Snapshots that stay would keep what only the history should.
            guard number(below: 4) == 0 else { return try operate { try $0.deleteSnapshot(id) } }
            snapshots.append(Snapshot(id: id, disk: disk, size: disk.size, contents: found))
        default: break
        }
    }

    func step() throws {
        guard let disk = disks.randomElement(using: &random) else { return try create() }
        switch number(below: 40) {
        case 0..<14: try change(disk)
        case 14..<18: try flush(disk)
        case 18..<23: try maintain(disk)
        case 23..<25: try check(disk)
        case 25..<28: try takeOver(disk)
        case 28..<31: try snapshot(disk)
        case 31..<33: try clone()
        case 33: try revert()
        case 34: try extend(disk)
        case 35: try delete(disk)
        case 36: try deleteSnapshot()
        case 37: try close(disk)
        case 38: try fillStore(disk)
        default: try operate { try $0.collectGarbage { true } }
        }
    }

    func checkEverything() throws {
        try library(FaultyStore(base)).collectGarbage { true }
        for disk in disks {
            try check(disk)
            try takeOver(disk)
        }
        for snapshot in snapshots { try check(snapshot) }
    }

    func deleteEverything() throws {
        while !disks.isEmpty || !snapshots.isEmpty {
            if number(below: 2) == 0, let disk = disks.randomElement(using: &random) {
                try delete(disk)
            } else {
                try deleteSnapshot()
            }
            for disk in disks { try check(disk) }
            for snapshot in snapshots { try check(snapshot) }
        }
        // Each pass may uncover the deleted base of what it removed.
        for _ in 0..<4 { try library(FaultyStore(base)).collectGarbage { true } }
        #expect(base.names == [])
    }

    // MARK: Processes

    private func number(below limit: Int) -> Int { Int.random(in: 0..<limit, using: &random) }

    private func library(_ store: FaultyStore) -> DiskLibrary {
        store.losesResponse = { [unowned self] in number(below: 8) == 0 }
        return DiskLibrary(store: store, limits: .tiny, clock: clock) { [keys] in keys.next() }
    }

    /// Runs a library call the way a workflow does: it may crash, and is then repeated.
    private func operate(_ body: (DiskLibrary) throws -> Void) throws {
        while true {
            let store = FaultyStore(base)
            if number(below: 3) == 0 { store.requestsUntilCrash = number(below: 14) }
            store.beforeRequest = { [unowned self] in interleave(ownersWork) }
            do { return try body(library(store)) } catch DiskError.unavailable {}
        }
    }

    private func interleave(_ work: () throws -> Void) {
        guard !isInterleaving, number(below: 6) == 0 else { return }
        isInterleaving = true
        defer { isInterleaving = false }
        do { try work() } catch { Issue.record(error) }
    }

    private func ownersWork() throws {
        guard number(below: 3) > 0, let disk = disks.filter({ $0.session != nil }).randomElement(using: &random) else {
            return try library(FaultyStore(base)).collectGarbage { true }
        }
        try change(disk)
        _ = try disk.session?.maintain()
    }

    // MARK: The owner

    private func owner(of disk: Disk) throws -> DiskSession {
        if let session = disk.session { return session }
        let store = FaultyStore(base)
        let session = try library(store).attach(disk.id)
        (disk.session, disk.store) = (session, store)
        let found = try session.read(Self.window)
        let isPossible = disk.states.contains(found)
        try #require(isPossible, "not a prefix of the writes that includes the flushed ones")
        #expect(session.disk.size == Int64(disk.size))
        disk.states = [found]
        return session
    }

    /// Starts a write or a trim. The model follows whether or not it completes.
    @discardableResult private func change(_ disk: Disk) throws -> Recorded<Void> {
        let session = try owner(of: disk)
        let length = 1 + number(below: [8, 600, 5000, 20_000][number(below: 4)])
        let start = Self.window.lowerBound + number(below: Self.window.count - length + 1)
        let isZero = number(below: 6) == 0
        let bytes = isZero ? ByteBuffer(repeating: 0, count: length) : .pattern(number(below: 1 << 20), count: length)
        var done = 0
        while done < length {
            let count = min(length - done, 4096 - (start + done) % 4096)
            var next = disk.contents
            let block = try #require(bytes.getSlice(at: done, length: count))
            next.setBuffer(block, at: start + done - Self.window.lowerBound)
            disk.states.append(next)
            done += count
        }
        let request = Recorded<Void>()
        if isZero {
            session.disk.zero(Int64(start)..<Int64(start + length), then: request.completion)
        } else {
            session.disk.write(bytes, at: Int64(start), then: request.completion)
        }
        return request
    }

    private func flush(_ disk: Disk) throws {
        try owner(of: disk).flush()
        disk.states = [disk.contents]
    }

    /// The client goes on writing, and the collector runs, while the owner compacts and writes a checkpoint.
    private func maintain(_ disk: Disk) throws {
        let session = try owner(of: disk)
        disk.store?.beforeRequest = { [unowned self] in
            interleave {
                try change(disk)
                if number(below: 3) == 0 { try library(FaultyStore(base)).collectGarbage { true } }
            }
        }
        defer { disk.store?.beforeRequest = {} }
        let crashes = number(below: 5) == 0
        if crashes { disk.store?.requestsUntilCrash = number(below: 20) }
        do { _ = try session.maintain() } catch DiskError.unavailable where crashes {}
        if crashes { disk.session = nil }
    }

    private func check(_ disk: Disk) throws {
        let found = try owner(of: disk).read(Self.window)
        try #require(found == disk.contents)
        // A sequential reader that stops somewhere, and leaves what was read ahead to later checks.
        let step = 1 + number(below: 5000)
        for start in stride(from: number(below: Self.window.count), to: Self.window.count - step, by: step).prefix(6) {
            let offset = Self.window.lowerBound + start
            let part = try owner(of: disk).read(offset..<offset + step)
            try #require(part == disk.contents.getSlice(at: disk.contents.readerIndex + start, length: step))
        }
    }

    private func close(_ disk: Disk) throws {
        try owner(of: disk).close()
        disk.session = nil
        disk.states = [disk.contents]
    }

    private func fillStore(_ disk: Disk) throws {
        try flush(disk)
        let session = try owner(of: disk)
        base.isFull = true
        let bytes = ByteBuffer.pattern(number(below: 1000), count: 100)
        try session.write(bytes, at: Self.window.lowerBound)
        var next = disk.contents
        next.setBuffer(bytes, at: 0)
        disk.states.append(next)
        #expect(throws: DiskError.noSpace) { try session.flush() }
        base.isFull = false
        try flush(disk)
    }

    /// The old owner's uploads arrive in any order: before, during and after the takeover.
    private func takeOver(_ disk: Disk) throws {
        let old = try owner(of: disk)
        let store = try #require(disk.store)
        store.isDelaying = true
        var flushes: [(request: Recorded<Void>, state: Int)] = []
        for _ in 0..<number(below: 6) {
            guard try change(disk).hasSucceeded else { break }
            let request = Recorded<Void>()
            old.disk.flush(then: request.completion)
            flushes.append((request, disk.states.count - 1))
        }
        func deliverOne() {
            if !store.delayed.isEmpty { store.delayed.remove(at: number(below: store.delayed.count))() }
        }
        let successor = FaultyStore(base)
        successor.beforeRequest = { [unowned self] in if number(below: 3) == 0 { deliverOne() } }
        if number(below: 2) == 0 {
            try library(successor).fence(disk.id)
        } else {
            _ = try library(successor).attach(disk.id)
        }
        if number(below: 2) == 0 { try library(FaultyStore(base)).collectGarbage { true } }
        while !store.delayed.isEmpty { deliverOne() }
        store.isDelaying = false
        disk.states.removeFirst(flushes.last { $0.request.hasSucceeded }?.state ?? 0)
        disk.session = nil
        _ = try owner(of: disk)
        #expect(throws: DiskError.fenced) {
            try old.write(.pattern(0, count: 512), at: Self.window.lowerBound)
            try old.flush()
        }
    }

    // MARK: The library

    /// Ids of deleted disks are used again.
    private func freeDiskID() -> String? {
        (0..<4).map { "disk-\($0)" }.first { id in !disks.contains { $0.id == id } }
    }

    private func create() throws {
        guard let id = freeDiskID() else { return }
        try operate { try $0.create(id, size: Int64(Self.window.upperBound)) }
        let zeros = ByteBuffer(repeating: 0, count: Self.window.count)
        disks.append(Disk(id: id, size: Self.window.upperBound, contents: zeros))
    }

    private func snapshot(_ disk: Disk) throws {
        snapshotCount += 1
        let id = "snapshot-\(snapshotCount)"
        try operate { try $0.snapshot(disk.id, as: id) }
        let found = try library(FaultyStore(base)).openSnapshot(id).read(Self.window)
        let isPossible = disk.states.contains(found)
        try #require(isPossible, "a snapshot lacks a flushed write")
        snapshots.append(Snapshot(id: id, disk: disk, size: disk.size, contents: found))
    }

    private func check(_ snapshot: Snapshot) throws {
        let reader = try library(FaultyStore(base)).openSnapshot(snapshot.id)
        let found = try reader.read(Self.window)
        try #require(found == snapshot.contents && reader.size == Int64(snapshot.size))
    }

    private func clone() throws {
        guard let id = freeDiskID(), let snapshot = snapshots.randomElement(using: &random) else { return }
        let size = snapshot.size + number(below: 2) * 1000
        try operate { try $0.clone(snapshot.id, as: id, size: Int64(size)) }
        disks.append(Disk(id: id, size: size, contents: snapshot.contents))
    }

    private func revert() throws {
        let candidates = snapshots.filter { snapshot in disks.contains { $0 === snapshot.disk } }
        guard let snapshot = candidates.randomElement(using: &random) else { return }
        snapshot.disk.session = nil
        try operate { try $0.revert(snapshot.disk.id, to: snapshot.id) }
        snapshot.disk.states = [snapshot.contents]
    }

    private func extend(_ disk: Disk) throws {
        disk.session = nil
        disk.size += 1 + number(below: 5000)
        try operate { try $0.extend(disk.id, to: Int64(disk.size)) }
    }

    private func delete(_ disk: Disk) throws {
        disks.removeAll { $0 === disk }
        try operate { try $0.deleteDisk(disk.id) }
        // An owner that has not noticed yet leaves objects for the collector.
        guard let session = disk.session.take() else { return }
        try? session.write(.pattern(0, count: 512), at: 0)
        try? session.flush()
    }

    private func deleteSnapshot() throws {
        guard !snapshots.isEmpty else { return }
        let snapshot = snapshots.remove(at: number(below: snapshots.count))
        try operate { try $0.deleteSnapshot(snapshot.id) }
    }
}
