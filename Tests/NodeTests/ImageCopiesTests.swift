import CloudBackups
import DiskImages
import PlatformKit
import SQL
import Testing
import VolumeBackups

@testable import Images
@testable import SiteRecovery

@Suite struct ImageCopiesTests {
    private static let bytes: [UInt8] = (0..<2500).map { UInt8($0 % 251) }
    private static let other: [UInt8] = Array(bytes.reversed())

    private let target: TestSite.Target
    private let lost: TestSite

    init() throws {
        target = try TestSite.Target()
        lost = try TestSite("lost", stores: ["standard", "precious", "gone"], at: target)
    }

    private func add(
        _ id: String, _ bytes: [UInt8] = bytes, status: String = "active", owner: String = "shop", stores: [Int] = [0]
    ) throws {
        let hasher = ImageHasher(.sha512)
        bytes.withUnsafeBytes { hasher.update($0) }
        try lost.run(
            """
            INSERT INTO image (id, name, status, visibility, owner, disk_format, container_format, size, os_hash_value,
                min_disk, min_ram, protected, os_hidden, created_at, updated_at)
            VALUES ('\(id)', '\(id)', '\(status)', 'shared', '\(owner)', 'raw', 'bare', \(bytes.count),
                '\(hasher.finish())', 0, 0, 0, 0, 1, 2)
            """)
        for store in stores {
            try lost.run("INSERT INTO location VALUES ('\(id)', \(store), 'there', '\(id)')")
            _ = lost.stores.all[store].create("\(id)/0", bytes)
        }
    }

    private func names() throws -> [String] { try target.objects("images").names() }
    private func send(_ copies: ImageCopies) throws { try copies.sendObjects(to: lost.place) { true } }

    private func statuses(_ site: TestSite) throws -> [String] {
        try site.texts("SELECT id || ' ' || status FROM image WHERE is_deleted = 0 ORDER BY id")
    }

    @Test func imagesComeBackWithTheirRowsAndAreActiveOnlyWithTheirData() throws {
        try add("a", stores: [1, 2])
        try add("held", status: "deactivated")
        try add("server", Self.other)
        try add("empty", [])
        try add("half", status: "saving", stores: [])
        try lost.run("UPDATE image SET os_hash_value = NULL WHERE id = 'server'")
        try lost.run("INSERT INTO property VALUES ('a', 'team', 'web'), ('empty', 'block_device_mapping', '[]')")
        try lost.run("INSERT INTO tag VALUES ('a', 'kept')")
        try lost.run("INSERT INTO member VALUES ('a', 'friend', 'accepted', 1, 1)")
        #expect(try lost.backUp() == [])
        // Two of them share their three pieces.
        #expect(try names().count == 6)

        let new = try TestSite("new", stores: ["other", "spare", "precious"], at: target)
        var record = try new.addRows(of: "lost")
        let skipped = record.plan.notes.filter { $0.kind == "image" && $0.outcome == .skipped }
        #expect(skipped.map(\.id) == ["empty", "half"])
        #expect(try statuses(new) == ["a importing", "held importing", "server importing"])
        let failures = try new.finish(&record)
        #expect(failures == [])
        #expect(try statuses(new) == ["a active", "held deactivated", "server active"])
        let parts = "SELECT name FROM property UNION SELECT tag FROM tag UNION SELECT member_id FROM member ORDER BY 1"
        #expect(try new.texts(parts) == ["friend", "kept", "team"])
        let places = "SELECT store || ' ' || state FROM location WHERE image_id = 'a' ORDER BY store"
        #expect(try new.texts(places) == ["0 there", "2 there"])
        let data = try new.contents.active().map { try new.contents.reader(of: $0)(0..<2500) }
        #expect(data == [Self.bytes, Self.bytes, Self.other])
    }

    @Test func anImageWithoutItsDataIsNamedAndNeverActive() throws {
        try add("missing")
        try lost.backUp()
        let first = try names()
        try add("wrong", Self.other)
        try lost.backUp()
        let objects = try target.objects("images")
        let second = try names().filter { !first.contains($0) }
        try objects.remove(first[1])
        try objects.write(second[1], [UInt8](repeating: 1, count: TestSite.pieceSize))

        let new = try TestSite("new", at: target)
        var record = try new.addRows(of: "lost")
        #expect(record.plan.notes.filter { $0.kind == "image" && $0.outcome == .skipped }.map(\.id) == ["missing"])
        let failures = try new.finish(&record)
        #expect(failures == ["image wrong"])
        #expect(try statuses(new) == ["wrong importing"])
        #expect(try new.texts("SELECT upload FROM leftover WHERE is_due = 1").count == 1)

        try objects.remove(second[1])
        try lost.backUp()
        let remaining = try new.finish(&record)
        #expect(remaining == [])
        #expect(try statuses(new) == ["wrong active"])
    }

    @Test func aLimitedRecoveryGetsOnlyItsProjectsImages() throws {
        try add("ours")
        try add("theirs", owner: "bank")
        try lost.backUp()
        let new = try TestSite("new", at: target)
        _ = try new.addRows(of: "lost", projects: ["shop"])
        #expect(try statuses(new) == ["ours importing"])
    }

    @Test func anInterruptedCopyLagsAndResumes() throws {
        try add("a", Self.bytes + Self.other)
        let copies = lost.images()
        try copies.sendObjects(to: lost.place) { (try? names().isEmpty) == true }
        #expect(try names().count == PartObjects.batchSize)
        #expect(try copies.lag(at: lost.place)?.check == "images-not-copied")
        #expect(try lost.images(isEnabled: false).lag(at: lost.place) == nil)
        let (objects, first) = (try target.objects("images"), try names()[0])
        try objects.write(first, [7])
        try send(copies)
        #expect(try names().count == 5)
        #expect(try objects.read(first) == [7])
        #expect(try copies.lag(at: lost.place) == nil)
    }

    @Test func aVerificationRepairsADamagedPieceAndIsNotRepeatedEarly() throws {
        try add("a", Self.bytes + Self.other)
        try lost.backUp()
        var endpoint = target.endpoint
        endpoint.verifySeconds = 86_400
        let place = PartPlace(target: "offsite", endpoint: endpoint, cloud: lost.id)
        let (objects, last) = (try target.objects("images"), try names()[4])
        for isDue in [true, false] {
            try OffsiteArchive(endpoint).repository.put("cloud-backups/objects/images/\(last)", [1])
            try lost.images().sendObjects(to: place) { true }
            #expect((try? objects.read(last)) == (isDue ? Array(Self.other.suffix(1000)) : nil))
        }
    }

    @Test func anUnreadableImageHoldsUpNoOther() throws {
        try add("a", Self.other)
        try add("b")
        lost.stores.all[0].remove("a/0")
        #expect(try lost.backUp().count == 1)
        #expect(try names().count == 3)
    }

    @Test func nothingIsSentWhileItIsOffOrAnotherNodeIsSending() throws {
        try add("a")
        try send(lost.images(isEnabled: false))
        let lease = try lost.contents.lease("copy images to offsite")
        try send(lost.images())
        lease?.release()
        #expect(try names() == [])
    }

    @Test func dataOutlivesItsImageUntilTheCopiesThatHaveItAreGone() throws {
        try add("a")
        try lost.backUp()
        try lost.run("UPDATE image SET is_deleted = 1")
        for _ in 1...2 { try send(lost.images()) }
        #expect(try names().count == 4)

        let archive = try OffsiteArchive(target.endpoint)
        for entry in try archive.entries() { try archive.repository.delete("cloud-backups/backups/\(entry)") }
        try archive.repository.put("cloud-backups/backups/lost.9.22000101T000000Z", [1])
        try send(lost.images())
        #expect(try names() == [])
    }

    @Test func aRecoveredCloudSendsNothingAgain() throws {
        try add("a")
        try lost.backUp()
        let (new, before) = (try TestSite("new", at: target), try names())
        var record = try new.addRows(of: "lost")
        _ = try new.finish(&record)
        #expect(try new.backUp() == [])
        #expect(try names() == before)
    }
}
