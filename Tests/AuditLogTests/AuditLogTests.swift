import Access
import Daemon
import Glibc
import JSON
import LocalNode
import Logging
import PlatformKit
import Synchronization
import Testing

@testable import AuditLog

private final class MemoryStore: AuditStore {
    let objects = Mutex<[String: [UInt8]]>([:])
    let listed = Mutex(0)

    func create(_ name: String, _ bytes: [UInt8]) -> Bool {
        objects.withLock { objects in
            defer { objects[name] = objects[name] ?? bytes }
            return objects[name] == nil
        }
    }

    func read(_ name: String) -> [UInt8]? { objects.withLock { $0[name] } }
    func remove(_ name: String) { objects.withLock { $0[name] = nil } }

    func names(prefix: String, after marker: String, limit: Int) -> [String] {
        let page = Array(
            objects.withLock { $0.keys.filter { $0.hasPrefix(prefix) && $0 > marker } }.sorted().prefix(limit))
        listed.withLock { $0 += page.count }
        return page
    }

    func name(ofBatch sequence: Int) throws -> String {
        try #require(names(prefix: "batches/", after: "", limit: 1000).first { $0.hasSuffix("-a-\(sequence)") })
    }
}

private func record(_ result: AuditRecord.Outcome = .success, user: String? = nil, from address: String? = nil)
    -> AuditRecord
{
    var record = AuditRecord(service: "s3", action: "CreateBucket", result: result)
    record.user = user
    record.isAuthenticated = user != nil
    record.address = address
    return record
}

private func lines(at seconds: [Int], user: String = "ann") -> [AuditLine] {
    AuditLine.all(in: seconds.flatMap { record(user: user).line(microseconds: UInt64($0) * 1_000_000, serial: 1) })
}

struct AuditChainTests {
    private let store = MemoryStore()
    private let archive: AuditArchive
    /// Batch n has the seconds 100n and 100n + 50.
    private var links = [AuditLink(chain: "a", node: "one", sequence: 0, hash: "", time: 0)]

    init() throws {
        archive = AuditArchive(store, clusterKey: ClusterKey(secret: [1]))
        for number in 1...15 {
            links.append(
                try archive.append(lines(at: [number * 100, number * 100 + 50]), after: links[number - 1], node: "one"))
        }
    }

    private func problems(known: [AuditLink]? = nil) throws -> [String] {
        try AuditVerification(archive, known: known ?? [links[15]]).problems
    }

    @Test func aWholeChainPassesAndStoringABatchAgainChangesNothing() throws {
        #expect(try archive.append(lines(at: [1500, 1550]), after: links[14], node: "renamed") == links[15])
        let report = try AuditVerification(archive, known: [links[15]])
        #expect(report.problems == [] && report.notes == [] && report.records == 30 && report.heads == [links[15]])
    }

    @Test(arguments: [3, nil]) func aLossIsCountedOrElseReported(count: Int?) throws {
        var loss = AuditRecord(service: "audit", action: "audit:lost", result: .failure)
        loss.count = count
        let lines = AuditLine.all(in: loss.line(microseconds: 1_600_000_000, serial: 1))
        let report = try AuditVerification(archive, known: [archive.append(lines, after: links[15], node: "one")])
        #expect(report.notes.map { $0.hasPrefix("3 record(s) were lost") } == (count == nil ? [] : [true]))
        #expect(report.problems.map { $0.hasSuffix("'count' is missing.") } == (count == nil ? [true] : []))
    }

    @Test(arguments: [1, 7, 15]) func aRemovedBatchIsFound(_ sequence: Int) throws {
        store.remove(try store.name(ofBatch: sequence))
        #expect(try problems().count == 1)
    }

    @Test(arguments: [1, 7, 15]) func anAlteredBatchIsFoundAndNotShown(_ sequence: Int) throws {
        let name = try store.name(ofBatch: sequence)
        store.objects.withLock { objects in
            let text = String(decoding: objects[name] ?? [], as: UTF8.self)
            objects[name] = Array(text.replacing("ann", with: "bob").utf8)
        }
        #expect(try problems().map { $0.hasSuffix("was altered.") } == [true])
        let page = try AuditSearch([:], limit: 100, now: 0).run(in: archive)
        #expect(page.records.count == 28 && page.warnings.count == 1)
    }

    @Test func onlyACheckpointFindsAChainThatWasRewrittenWithTheKey() throws {
        for sequence in 14...15 { store.remove(try store.name(ofBatch: sequence)) }
        let shorter = try archive.append(lines(at: [1400]), after: links[13], node: "one")
        let head = try archive.append(lines(at: [1500, 1550]), after: shorter, node: "one")
        #expect(try problems(known: [head]) == [])
        #expect(try problems(known: [head, links[15]]).count == 1)
    }

    @Test func retentionIsNoRemovalAndKeepsTheNewest() throws {
        try archive.expire(before: 320_000_000) { true }
        #expect(try AuditVerification(archive, known: []).batches == 13 && problems() == [])
        try archive.expire(before: 9_000_000_000) { true }
        #expect(store.objects.withLock { $0.count } == AuditArchive.keptBatches + 1)
        #expect(try problems() == [])
        // An expiry that was not signed excuses nothing.
        store.remove(try store.name(ofBatch: 6))
        _ = store.create("expired/0000009000000000", [1])
        #expect(try problems().count == 1)
    }

    @Test func anEarlyUntilSkipsLaterBatchesButNoRecord() throws {
        var head = links[15]
        let later: [[Int]] = (1...100).map { [$0 * 10_000] }
        for seconds in [[199, 3799], [198, 3800], [120, 500_001]] + later {
            head = try archive.append(lines(at: seconds), after: head, node: "one")
        }
        let page = try AuditSearch(["until": "1970-01-01T00:03:20Z"], limit: 100, now: 0).run(in: archive)
        let seconds: [Int] = page.records.compactMap { $0["id"]?.string.flatMap { Int($0.prefix(10)) } }
        #expect(seconds == [199, 198, 150, 120, 100])
        #expect(store.listed.withLock { $0 } == 18)
        #expect(try problems() == [])
        store.remove(try #require(store.names(prefix: "long/", after: "", limit: 1).first))
        #expect(try problems().count == 1)
        try archive.expire(before: 600_000_000_000) { true }
        #expect(try problems() == [] && store.names(prefix: "long/", after: "", limit: 1) == [])
    }

    @Test(arguments: [(1, Int.max), (7, Int.max), (100, 2), (3, 1)])
    func pagesMergeTheChainsOfAllNodes(_ limit: Int, _ maxBatches: Int) throws {
        let other = AuditLink(chain: "b", node: "two", sequence: 0, hash: "", time: 0)
        _ = try archive.append(lines(at: [120, 720, 720, 1320], user: "bob"), after: other, node: "two")
        var (filters, seconds): ([String: String], [Int]) = ([:], [])
        for _ in 0..<100 {
            let page = try AuditSearch(filters, limit: limit, now: 0).run(in: archive, maxBatches: maxBatches)
            seconds += page.records.compactMap { $0["id"]?.string.flatMap { Int($0.prefix(10)) } }
            guard let next = page.next else { break }
            filters["marker"] = next
        }
        let expected: [Int] = Array(stride(from: 100, through: 1550, by: 50)) + [120, 720, 1320]
        #expect(seconds == expected.sorted(by: >))
    }
}

struct AuditRecordTests {
    @Test func theFormatIsFixedAndNoTextBreaksALine() throws {
        var entry = record(user: "a\"b\\c\r\n\u{85}\u{2028}é")
        entry.status = 200
        let line = entry.line(microseconds: 1_893_456_000_123_450, serial: 7, node: "one")
        let expected = """
            {"id":"1893456000123450-000000000007","time":"2030-01-01T00:00:00.123450Z","service":"s3",\
            "action":"CreateBucket","result":"success","status":200,"user":"a\\"b\\\\c%0D%0A%C2%85%E2%80%A8é","node":"one"}

            """
        #expect(String(decoding: line, as: UTF8.self) == expected)
        #expect(AuditLine.all(in: Array(line.prefix(40)) + [0, 0] + line + line + line.dropLast()).count == 1)
        #expect(
            record(.refused, from: String(repeating: "\n", count: 9999)).line(microseconds: 0, serial: 0).count < 500)
    }

    @Test func aFloodIsCountedAndLeavesRoomForUsers() {
        var limiter = AuditLimiter()
        #expect((0..<1000).count { _ in limiter.admits(record(.refused, from: "first")) } == 200)
        #expect((0..<9000).count { limiter.admits(record(.refused, from: "\($0)")) } == 1800)
        let admitsUser = limiter.admits(record(.refused, user: "ann"))
        let summaries = limiter.takeSummaries()
        #expect(admitsUser && summaries.count == 11 && summaries[0].address == "first")
        #expect(summaries.compactMap(\.count).reduce(0, +) == 8000)
        limiter.minutePassed()
        #expect((0..<100).count { limiter.admits(record(.refused, from: "\($0)")) } == 30)
    }

    @Test func aJournalThatCannotBeWrittenHoldsNobodyUpAndCountsItsLosses() throws {
        let directory = ClusterDirectory("/tmp/ringfort-audit-\(UInt64.random(in: 0...(.max)))")
        let logger = Logger(label: "test")
        let folder = AuditFolder(directory, logger: logger)
        let journal = try AuditJournal(folder, clock: .system, workers: WorkerPool { $0(.active) })
        let service = AuditService(journal, clusterKey: ClusterKey(secret: [1]), logger: logger) { _, _ in }
        defer {
            journal.close()
            for file in (try? folder.files()) ?? [] { unlink(folder.file(file.number)) }
            for path in [folder.path, directory.path] { rmdir(path) }
        }
        var change = record(user: "ann")
        change.resource = String(repeating: "x", count: 1400)
        let acknowledged = Mutex(0)
        for _ in 0..<6000 { journal.add(change, mayBlock: true) { acknowledged.withLock { $0 += 1 } } }
        #expect(acknowledged.withLock { $0 } == 6000)
        #expect(service.findings.map(\.check) == ["audit-unwritable", "audit-lost"])

        mkdir(directory.path, 0o700)
        #expect(journal.keep())
        journal.addCounts(isNewMinute: false)
        journal.closeFile()
        let written = try folder.files().flatMap { AuditLine.all(in: try folder.read($0.number, count: $0.size)) }
        let lost = try JSONValue(parsing: try #require(written.last).bytes)["count"]?.integer
        #expect(lost == 6000 - (written.count - 1))
        #expect(service.findings.map(\.check) == ["audit-lost"])
    }
}
