import Daemon
import Glibc
import JSON
import PlatformKit
import ServiceAPI
import Testing

@testable import BlockStorage
@testable import VolumeBackups

struct BackupTargetTests {
    @Test func aFolderThatHangsTakesNoCallsUntilItResponds() throws {
        let release = Semaphore()
        #expect(throws: BackupError.self) {
            try MountedFolder(path: "hanging", timeout: .milliseconds(20)).run { release.wait() }
        }
        let folder = MountedFolder(path: "hanging")
        #expect(throws: BackupError.self) { try folder.run { 1 } }
        #expect(try MountedFolder(path: "another").run { 1 } == 1)
        release.post()
        for _ in 0..<10_000 where (try? folder.run { 1 }) == nil { usleep(1000) }
        #expect(try folder.run { 1 } == 1)
    }

    @Test func whatAFolderHasFailedToSyncIsWrittenAgain() throws {
        let path = "/tmp/ringfort-folder-\(UInt64.random(in: .min ... .max))"
        try #require(mkdir(path, 0o700) == 0)
        defer { for name in ["p/a", "p", "ringfort-folder", ""] { remove("\(path)/\(name)") } }
        let (folder, id) = (MountedFolder(path: path), try FolderRepository.identify(path, mayWrite: true))
        let working = FolderRepository(folder: folder, id: id)
        let failing = FolderRepository(folder: folder, id: id) {
            throw FileError(operation: "sync", path: $0, code: EIO)
        }
        #expect(throws: BackupError.self) { try failing.put("p/a", [1]) }
        #expect(try DirectoryListing.names(in: path) == ["ringfort-folder"])
        try working.put("p/a", [1])
        #expect(throws: BackupError.self) { try failing.put("p/a", [1]) }
        #expect(try working.size(of: "p/a") == nil)
        #expect(try working.get("p/a") == [1])
        try working.put("p/a", [1])
        #expect(try working.size(of: "p/a") == 1)
    }

    @Test(.enabled(if: geteuid() == 0))
    func rootWritesAsAFoldersOwnerAndStillReadsItsOwnFiles() throws {
        let path = "/tmp/ringfort-folder-\(UInt64.random(in: .min ... .max))"
        try #require(mkdir(path, 0o700) == 0)
        defer { for name in ["p/a", "p", "q/a", "q", "ringfort-folder", ""] { remove("\(path)/\(name)") } }
        try #require(chown(path, 1234, 1234) == 0)
        let id = try FolderRepository.identify(path, mayWrite: true)
        let repository = FolderRepository(folder: MountedFolder(path: path), id: id)
        try repository.put("p/a", parts: [[1, 2], [3]], until: Cancellation())
        var facts = stat()
        try #require(stat("\(path)/p/a", &facts) == 0)
        #expect(facts.st_uid == 1234)
        #expect(try repository.get("p/a", range: 1..<9, until: Cancellation()) { $0 } == [2, 3])

        try #require(mkdir("\(path)/q", 0o700) == 0)
        try repository.put("q/a", [4])
        #expect(try repository.get("q/a") == [4])
    }

    @Test func locksAdvanceInStepsAndTheStoredFormOfRelease1IsRead() throws {
        var endpoint = try RemoteEndpoint(
            api: .s3, url: "https://s3.example.com", bucket: "b", user: "u", secret: "s", region: nil)
        endpoint.lockSeconds = 400
        endpoint.hasLocks = true
        #expect([0, 99, 100].map(endpoint.lockDate) == [500, 500, 600])
        #expect(try RemoteEndpoint(endpoint.json.with([JSONMember("api", "s3/2")])) == endpoint)
        #expect(try RemoteEndpoint(endpoint.json) == endpoint)
        // Taken for absent, these would turn the encryption off and allow writes.
        for damaged in [endpoint.json.adding(["key": "not a key"]), endpoint.json.adding(["read_only": "yes"])] {
            #expect(throws: BackupError.self) { try RemoteEndpoint(damaged) }
        }
    }

    @Test func backupsAreVerifiedTogetherAndOnceAfterARepair() {
        func backup(_ time: Int64, verified: Int64? = nil, damage: String? = nil) -> Backup {
            Backup(
                id: BackupID("\(time)"), projectID: "p", userID: "u", volumeID: VolumeID("v"), size: 1,
                archive: ArchiveLocation(target: "t", policy: nil, project: "p"), dataTimestamp: time, createdAt: time,
                verifiedAt: verified, damage: damage)
        }
        func due(at now: Int64, _ backups: Backup...) -> [Int64] {
            ScheduledVerification.due(among: backups, every: 100, at: now).map { $0.createdAt }
        }
        #expect(due(at: 99, backup(90), backup(0)).isEmpty)
        #expect(due(at: 100, backup(90), backup(50, verified: 95), backup(0)) == [90, 0])
        #expect(due(at: 10, backup(0, verified: 9000)) == [0])
        #expect(due(at: 30, backup(20), backup(0, verified: 10, damage: "rot")) == [0])
        #expect(due(at: 50, backup(40), backup(20), backup(0, verified: 30, damage: "rot")).isEmpty)
    }
}
