import Access
import CloudBackups
import JSON
import PlatformKit
import SiteRecovery
import Testing
import VolumeBackups

@testable import AuditLog

@Suite struct AuditCopiesTests {
    private let target: TestSite.Target
    private let lost: TestSite

    init() throws {
        target = try TestSite.Target()
        lost = try TestSite("lost", at: target)
    }

    /// Batch n has one record, of the second 100n. Returns the head.
    @discardableResult
    private func append(_ count: Int, to site: TestSite, after start: AuditLink? = nil) throws -> AuditLink {
        var head = start ?? AuditLink(chain: site.id, node: site.id, sequence: 0, hash: "", time: 0)
        var record = AuditRecord(service: "s3", action: "CreateBucket", result: .success)
        record.project = "admin-of-\(site.id)"
        for _ in 0..<count {
            let line = record.line(microseconds: UInt64(head.sequence + 1) * 100_000_000, serial: 1)
            head = try site.archive.append(AuditLine.all(in: line), after: head, node: site.id)
        }
        return head
    }

    private func recover(_ id: String, from cloud: String) throws -> TestSite {
        let new = try TestSite(id, at: target)
        var record = try new.addRows(of: cloud)
        let failures = try new.finish(&record)
        #expect(failures == [])
        return new
    }

    private func packs() throws -> [String] { try target.objects("audit-log").names() }

    @Test func chainsVerifyThroughTwoRecoveriesAlsoAgainstACheckpoint() throws {
        let checkpoint = try append(12, to: lost)
        try lost.backUp()
        let second = try recover("second", from: "lost")
        let head = try append(2, to: second)
        try second.backUp()
        let third = try recover("third", from: "second")
        let report = try AuditVerification(third.archive, known: [checkpoint, head])
        #expect(report.problems == [] && report.records == 14)
    }

    @Test func onlyNewBatchesAreCopiedAndThePlanSaysHowFarTheyReach() throws {
        let head = try append(5, to: lost)
        try lost.backUp()
        let before = try packs()
        try lost.backUp()
        #expect(try packs() == before)
        try append(1, to: lost, after: head)
        try lost.backUp()
        let added = try packs().dropFirst(before.count).map { try target.objects("audit-log").read($0) }
        #expect(try added.map { try AuditPack(decoding: $0).batches.count } == [1])
        let plan = try TestSite("new", at: target).addRows(of: "lost").plan
        #expect(plan.notes.map(\.detail) == ["has the records up to 1970-01-01T00:10:00Z"])
    }

    @Test(arguments: [1, 3]) func aRemovedRecoveredBatchIsFound(_ sequence: Int) throws {
        try append(3, to: lost)
        try lost.backUp()
        let new = try recover("new", from: "lost")
        for name in new.log.names(prefix: "batches/", after: "", limit: 9) where name.hasSuffix("-\(sequence)") {
            new.log.remove(name)
        }
        #expect(try AuditVerification(new.archive, known: []).problems.count == 1)
    }

    @Test func theLostKeySignsNoOtherChain() throws {
        try append(1, to: lost)
        try lost.backUp()
        let new = try recover("new", from: "lost")
        let forger = AuditArchive(new.log, clusterKey: ClusterKey(secret: Array("lost".utf8)))
        let line = AuditRecord(service: "s3", action: "X", result: .success).line(microseconds: 5, serial: 1)
        let start = AuditLink(chain: "new", node: "new", sequence: 0, hash: "", time: 0)
        _ = try forger.append(AuditLine.all(in: line), after: start, node: "new")
        #expect(try AuditVerification(new.archive, known: []).problems.map { $0.hasSuffix("was altered.") } == [true])
    }

    @Test func expiredPacksAreDeletedAndLeaveNoGap() throws {
        let head = try append(20, to: lost)
        try lost.backUp()
        let first = try packs()[0]
        try lost.archive.expire(before: 950_000_000) { true }
        try append(1, to: lost, after: head)
        for _ in 1...2 { try lost.backUp() }
        #expect(try !packs().contains(first))
        let report = try AuditVerification(recover("new", from: "lost").archive, known: [head])
        #expect(report.problems == [] && report.records == 12)
    }

    @Test func aLostPackCostsOnlyItsRecords() throws {
        try append(12, to: lost)
        try lost.backUp()
        try target.endpoint.repository().put("encrypted/cloud-backups/objects/audit-log/" + packs()[1], [1])
        let new = try TestSite("new", at: target)
        var record = try new.addRows(of: "lost")
        let results = try new.finish(&record)
        #expect(results == ["audit log "] && !record.hasPendingParts)
        #expect(try AuditVerification(new.archive, known: []).problems.count == 1)
    }

    @Test func aProjectFindsTheRecordsOfItsFormerID() throws {
        try append(2, to: lost)
        let new = try TestSite("new", at: target)
        _ = try lost.archive.export(after: [], maxBytes: 1 << 20, goesOn: { true }) { pack in
            try new.archive.adopt(pack.chains, renamed: ["admin-of-lost": "admin-of-new"])
            try new.archive.add(pack)
        }
        for (project, count) in [("admin-of-new", 2), ("stranger", 0)] {
            #expect(try AuditSearch(["project": project], limit: 9, now: 0).run(in: new.archive).records.count == count)
        }
    }
}
