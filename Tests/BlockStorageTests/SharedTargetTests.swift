import DiskImages
import JSON
import Synchronization
import Testing
import VirtualDisk

@testable import BlockStorage
@testable import VolumeBackups

/// Calls `before` with each request, such as "put p/backups/a", one at a time.
private final class WatchedRepository: BackupRepository {
    private let base: StoreRepository
    private let before: @Sendable (String) throws -> Void
    private let listed: @Sendable (_ prefix: String, [String]) -> [String]
    private let turn = Mutex(())

    init(
        _ store: MemoryDiskStore, listed: @escaping @Sendable (String, [String]) -> [String],
        before: @escaping @Sendable (String) throws -> Void
    ) {
        self.listed = listed
        base = StoreRepository(store: store)
        self.before = before
    }

    private func send(_ request: String) throws -> StoreRepository {
        try turn.withLock { _ in try before(request) }
        return base
    }

    func get(_ name: String) throws -> [UInt8]? { try send("get \(name)").get(name) }
    func size(of name: String) throws -> Int? { try send("size \(name)").size(of: name) }
    func put(_ name: String, _ bytes: [UInt8]) throws { try send("put \(name)").replace(name, bytes) }
    func delete(_ name: String) throws { try send("delete \(name)").delete(name) }
    func list(prefix: String, after marker: String) throws -> [RepositoryEntry] {
        let names = try send("list \(prefix)").list(prefix: prefix, after: "").map(\.name)
        return listed(prefix, names).filter { $0 > marker }.map { RepositoryEntry(name: $0, size: nil) }
    }
}

/// One cloud deletes the backup "old" while another makes "new" of the same data.
struct SharedTargetTests {
    private let store = MemoryDiskStore()
    private var notices: [String] { store.names.filter { $0.hasPrefix("deletions/") } }

    init() throws { try backUp("old", in: cloud()) }

    private func cloud(
        now: Int64 = 0, project: String = "p", listed: @escaping @Sendable (String, [String]) -> [String] = { $1 },
        before: @escaping @Sendable (String) throws -> Void = { _ in }
    ) -> BackupArchive {
        var archive = BackupArchive(WatchedRepository(store, listed: listed, before: before), project: project)
        archive.notices = DeletionNotices(of: archive, now: now) { "\(UInt64.random(in: .min ... .max))" }
        archive.notices?.pauseMilliseconds = [0, 0]
        return archive
    }

    private func backUp(_ id: String, in archive: BackupArchive) throws {
        _ = try archive.create(id, of: PatternDisk([0: 1, 1: 2]), since: nil, details: .null) { _ in }
    }

    private func delete(_ id: String, in archive: BackupArchive) throws {
        try archive.delete([id], keeping: [], journal: { _, _ in }, progress: { _ in })
    }

    private func isWhole(_ id: String) throws -> Bool {
        guard let manifest = try cloud().manifest(of: id) else { return false }
        return try cloud().restore(manifest, skipsDamage: true, to: { _, _ in }, progress: { _ in }).isEmpty
    }

    @Test(arguments: [false, true])
    func onlyABackupThatExpectsOtherCloudsSurvivesTheirDeletion(isShared: Bool) throws {
        var archive = cloud(before: { if $0 == "put p/backups/new" { try delete("old", in: cloud()) } })
        if !isShared { archive.notices = nil }
        try backUp("new", in: archive)
        #expect(try isWhole("new") == isShared)
    }

    @Test(arguments: ["list p/chunks/", "put deletions/", "delete p/chunks/", "delete p/spares/"], [false, true])
    func aBackupInTheMiddleOfADeletionIsWhole(moment: String, isFull: Bool) throws {
        let deleting = cloud(before: { request in
            if request.hasPrefix(moment), !store.names.contains("p/backups/new") { try backUp("new", in: cloud()) }
            if isFull, request.hasPrefix("put deletions/") { throw BackupError.refused("full") }
        })
        try delete("old", in: deleting)
        #expect(try isWhole("new"))
        try delete("new", in: cloud())
        #expect(store.names.isEmpty)
    }

    @Test func aDeletionThatNeverEndsHoldsUpNoBackupAndItsNoticeExpires() throws {
        let chunks = store.names.filter { $0.contains("/chunks/") }
        let frozen = cloud(before: { _ in if !notices.isEmpty { throw BackupError.unavailable("hung") } })
        #expect(throws: BackupError.self) { try delete("old", in: frozen) }
        try backUp("new", in: cloud())
        try store.delete(Array(chunks))
        #expect(try isWhole("new"))
        try delete("new", in: cloud())
        #expect(notices.count == 1)
        try delete("other", in: cloud(now: DeletionNotices.lifetimeSeconds + 1, project: "q"))
        #expect(store.names.isEmpty)
    }

    @Test func aTargetThatTakesNoWritesCanBeEmptied() throws {
        try delete("old", in: cloud(before: { if $0.hasPrefix("put") { throw BackupError.refused("full") } }))
        #expect(store.names.isEmpty)
    }

    @Test func aFullTargetWithAnotherCloudsBackupLosesNoChunkUnannounced() throws {
        _ = try cloud().create("new", of: PatternDisk([0: 3]), since: nil, details: .null) { _ in }
        let chunks = store.names.filter { $0.contains("/chunks/") }
        let full = cloud(before: { if $0.hasPrefix("put") { throw BackupError.refused("full") } })
        #expect(throws: BackupError.self) { try delete("old", in: full) }
        #expect(store.names.filter { $0.contains("/chunks/") } == chunks)
        try delete("old", in: cloud())
        #expect(store.names.count { $0.contains("/chunks/") } == 2)
    }

    @Test func nothingGoesOnBeforeTheTargetListsIt() throws {
        let lagging = cloud(listed: { $1.filter { !$0.hasPrefix("deletions/") && !$0.hasSuffix("/new") } })
        let chunks = store.names.filter { $0.contains("/chunks/") }
        #expect(throws: BackupError.self) { try backUp("new", in: lagging) }
        #expect(throws: BackupError.self) { try delete("old", in: lagging) }
        #expect(store.names.filter { $0.contains("/chunks/") } == chunks)
    }

    @Test func aBackupDoesNotRelyOnRemovedChunksThatAreStillListed() throws {
        let chunks = store.names.filter { $0.contains("/chunks/") }.sorted()
        let stale: @Sendable (String, [String]) -> [String] = { $0 == "p/chunks/" ? chunks : $1 }
        let backingUp = cloud(
            listed: stale, before: { if $0 == "put p/backups/new" { try delete("old", in: cloud(listed: stale)) } })
        try backUp("new", in: backingUp)
        #expect(try isWhole("new"))
    }

    @Test func aLockedNoticeIsEmptiedAndRemovedLater() throws {
        let locked = cloud(before: { if $0.hasPrefix("delete deletions/") { throw BackupError.locked(until: 1) } })
        try delete("old", in: locked)
        let pending = try cloud().notices?.objects { _ in }
        #expect(notices.count == 2)
        #expect(pending == [])
        try delete("old", in: cloud())
        #expect(store.names.isEmpty)
    }

    @Test func aBackupThatKeepsLosingChunksFails() throws {
        let losing = cloud(before: { request in
            if request == "list p/chunks/" { try store.delete(store.names.filter { $0.contains("/chunks/") }) }
        })
        #expect(throws: BackupError.self) { try backUp("new", in: losing) }
        #expect(try cloud().backups() == ["old"])
    }
}
