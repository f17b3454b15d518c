import Access
import ClusterMap
import Daemon
import Diagnostics
import Glibc
import LocalNode
import Logging
import PlatformKit
import Ring
import StorageWire
import Testing

@testable import Membership
@testable import Node

/// A node with two disks, which loses its data directory or gets an old one.
final class StateRestoreTests {
    private let scratch: Scratch
    private let directory: ClusterDirectory
    private let identity: ClusterIdentity
    private let node: String
    private let disks: [String]

    private static let broker = "amqp://user:hunter2@broker/"

    init() throws {
        let scratch = try Scratch()
        let directory = ClusterDirectory(scratch.directory.file("data"))
        self.scratch = scratch
        self.directory = directory
        disks = ["a", "b"].map { scratch.directory.file($0) }
        identity = try directory.openOrCreate()
        var member = try MemberFile.openOrCreate(directory)
        node = member.node
        member.cloudPort = 5000
        member.cloudDatabase = "postgresql://user:hunter2@database/cloud"
        try member.write(to: directory)
        var builder = try RingBuilder(partPower: 4, replicas: 2, minPartHours: 0)
        for (id, disk) in disks.enumerated() {
            try builder.add(RingDevice(zone: id, ip: "10.0.0.1", port: 1, device: "d\(id)", weight: 1))
            try Self.write(#"{"cluster": "\#(identity.clusterID)", "device": \#(id)}"#, to: disk, "device.json")
        }
        try builder.rebalance(now: 1)
        var map = try ClusterMap.first(
            clusterID: identity.clusterID, node: Self.member(node, number: 0),
            builders: PerRing(account: builder, container: builder, objects: [builder]))
        for index in map.devices.indices { map.devices[index].path = disks[index] }
        map.settings = ["cloud.broker": Self.broker, "read-only": "yes"]
        try store(map, in: directory)
        try Self.write("{}", to: directory.path, "disks.json")
        try Self.write("hunter2", to: directory.file("cloud/fernet-keys"), "1")
        try add("ann", in: directory)
    }

    private static func member(_ id: String, number: Int) -> MapNode {
        MapNode(
            id: id, name: "n\(number)", host: "10.0.0.\(number + 1)", storagePort: 1, apiPort: 2, role: .all, region: 1,
            zone: 1, number: number)
    }

    private static func write(_ text: String, to folder: String, _ name: String) throws {
        try ClusterDirectory.makeDirectory(folder)
        try AtomicFile.write(Array(text.utf8), to: "\(folder)/\(name)")
    }

    private func text(_ path: String) throws -> String? {
        try AtomicFile.read(path, limit: 1 << 24).map { String(decoding: $0, as: UTF8.self) }
    }

    private func store(_ map: ClusterMap, in directory: ClusterDirectory) throws {
        _ = try MapFile(path: directory.file("cluster.map")).update { $0.learn(version: map.version, map.encoded()) }
    }

    private func changeMap(in directory: ClusterDirectory, _ change: (inout ClusterMap) -> Void) throws {
        var map = try #require(try directory.storedMap())
        map.version += 1
        change(&map)
        try store(map, in: directory)
    }

    private func add(_ name: String, in directory: ClusterDirectory) throws {
        try directory.users(directory.open()).edit { users throws(UserFile.Failure) in
            try users.add(account: [97], name: Array(name.utf8), key: [107], roles: [], now: 1)
        }
    }

    private func users(in directory: ClusterDirectory) throws -> [String] {
        try directory.users(directory.open()).load().list.map { String(decoding: $0.name, as: UTF8.self) }
    }

    /// What a running node does after a change.
    private func copy(_ directory: ClusterDirectory, to paths: [String]? = nil) throws {
        var state = NodeState(directory, identity: try directory.open(), node: node)
        _ = try state.refresh(now: .now)
        let record = try StateRecord(sequence: StateRecord(directory).sequence + 1)
        try record.write(to: directory)
        let manifest = try StateManifest.encode(state, sequence: record.sequence)
        for path in paths ?? disks { try StateDisk(path)?.write(state, manifest: manifest, verifies: true) }
    }

    private func empty(_ name: String) throws -> ClusterDirectory {
        try ClusterDirectory.makeDirectory(scratch.directory.file(name))
        return ClusterDirectory(scratch.directory.file(name))
    }

    private func recreated(_ name: String, from paths: [String]? = nil) throws -> ClusterDirectory {
        let new = try empty(name)
        let wasLost = try StateRestore(new, devices: paths ?? disks).restore(with: .success(identity.recoveryKey))
        #expect(wasLost)
        return new
    }

    @Test func oneDiskAndTheKeyBringBackEveryFileFromTheNewestCopy() throws {
        try copy(directory)
        try Self.write(String(repeating: "hunter2", count: 400_000), to: directory.path, "credential-ledger.jsonl")
        try copy(directory, to: [disks[1]])
        let new = try recreated("new", from: [disks[0]])
        #expect(try new.stateFiles() == directory.stateFiles())
        for name in try directory.stateFiles() {
            let isSame = try text(new.file(name)) == text(directory.file(name))
            #expect(isSame, "\(name)")
        }
        #expect(try text(new.file("cloud/restored-from-disks")) == #"{"version": 1, "with_key": true}"#)
    }

    @Test func aDiskHasNoSecretInTheClear() throws {
        try copy(directory)
        let disk = try #require(StateDisk(disks[0]))
        let newest = try #require(disk.copies.newest)
        #expect(newest.manifest.clear.keys.sorted() == ["cluster.map", "disks.json", "member.json"])
        for content in newest.manifest.clear.values {
            let clear = String(decoding: try disk.copies.read(content, of: newest, .clear), as: UTF8.self)
            #expect(!clear.contains("hunter2"))
        }
    }

    @Test func aDamagedPieceComesFromAnotherDiskAndIsWrittenAgain() throws {
        try Self.write(String(repeating: "x", count: 100_000), to: directory.path, "alerts.json")
        try copy(directory)
        let manifest = try #require(StateDisk(disks[0])?.current)
        let piece = try #require(manifest.open(with: identity.recoveryKey)?["alerts.json"]?.pieces.first)
        try Self.write("damaged", to: disks[0] + "/state", piece)
        #expect(try text(recreated("one").file("alerts.json"))?.count == 100_000)
        try Self.write("damaged", to: disks[1] + "/state", piece)
        #expect(throws: CommandError.self) { _ = try self.recreated("two") }
        try copy(directory)
        #expect(try text(recreated("two").file("alerts.json"))?.count == 100_000)
    }

    @Test func oldDisksAndWrongKeysAreRefusedBeforeAnythingIsWritten() throws {
        try copy(directory)
        let new = try empty("new")
        let restore = StateRestore(new, devices: disks)
        #expect(throws: CommandError.self) { try restore.refuseOldDisks() }
        #expect(throws: CommandError.self) { _ = try restore.restore(with: .success(RecoveryKey(clusterKey: [1]))) }
        try changeMap(in: directory) { $0.nodes.append(Self.member(String(repeating: "f", count: 32), number: 1)) }
        try copy(directory)
        #expect(throws: CommandError.self) { _ = try restore.restoreWithoutKey() }
        #expect(ClusterDirectory.entries(of: new.path).isEmpty)
    }

    @Test func disksThatNobodyHasNamedAreFoundBesideTheirLostDirectory() throws {
        try copy(directory)
        #expect(rename(directory.path, scratch.directory.file("lost")) == 0)
        let restore = StateRestore(try empty("data"), devices: [], command: .minio)
        let error = #expect(throws: CommandError.self) { try restore.refuseOldDisks() }
        #expect(error?.description.contains("RINGFORT_RECOVERY_KEY_FILE") == true)
        try restore.refuseOldDisks(isJoining: true)
        try StateRestore(try empty("other"), devices: []).refuseOldDisks()
        // A disk that is not where its map has it may be a backup.
        for disk in disks { #expect(rename(disk, disk + "-copy") == 0) }
        try restore.refuseOldDisks()
        #expect(rename(disks[1] + "-copy", disks[1]) == 0)
        #expect(try users(in: recreated("data", from: [])) == ["ann"])
    }

    @Test func anOldDirectoryCatchesUpAndKeepsWhatItHad() throws {
        try copy(directory)
        let old = try recreated("old")
        try add("own", in: old)
        try directory.users(identity).edit { users throws(UserFile.Failure) in
            try users.remove(account: [97], name: Array("ann".utf8), now: 2)
        }
        try changeMap(in: directory) { $0.settings["read-only"] = "no" }
        let ballot = MapBallot(round: 7, node: [1])
        _ = try MapFile(path: directory.file("cluster.map")).update { $0.prepare(version: $0.version + 1, ballot) }
        unlink(directory.file("cloud/fernet-keys/1"))
        try copy(directory)

        let restore = StateRestore(old, devices: [])
        try restore.catchUp()
        #expect(try users(in: old) == ["own"])
        #expect(try old.storedMap()?.settings["read-only"] == "no")
        #expect(try MapFile(path: old.file("cluster.map")).current.promised == ballot)
        #expect(try text(old.file("cloud/fernet-keys/1")) == nil)
        let aside = try #require(restore.previousFiles)
        #expect(try text(aside + "/cloud/fernet-keys/1") == "hunter2")
        #expect(try StateRecord(old) == StateRecord(directory))
    }

    /// A full disk has no room for the directory, as if its name were taken.
    @Test func aReplacedFileIsKeptWithoutACopy() throws {
        let replacement = Replacement(in: directory)
        try Self.write("rings", to: directory.path, "object.builder")
        try replacement.put(nil, as: "object.builder")
        #expect(replacement.previousFiles == nil)
        try replacement.keep("disks.json")
        let aside = try #require(replacement.previousFiles)
        try Self.write("", to: aside, "cloud")
        try replacement.put(Array("new".utf8), as: "cloud/fernet-keys/1")
        #expect(try text(directory.file("cloud/fernet-keys/1")) == "new")
        #expect(try text(aside + ".cloud-fernet-keys-1.old") == "hunter2")
        #expect(directory.undeclaredFiles.isEmpty)
    }

    /// An earlier release changes the files, and neither the sequence nor the disks.
    @Test(arguments: [false, true]) func staleDisksDoNotWinAfterARollback(isSequenceLost: Bool) throws {
        try copy(directory)
        try changeMap(in: directory) { $0.settings["read-only"] = "no" }
        try add("bob", in: directory)
        try Self.write("rotated", to: directory.file("cloud/fernet-keys"), "1")
        if isSequenceLost { try StateRecord(sequence: 0).write(to: directory) }
        try StateRestore(directory, devices: []).catchUp()
        #expect(try directory.storedMap()?.settings["read-only"] == "no")
        #expect(try users(in: directory) == ["ann", "bob"])
        #expect(try text(directory.file("cloud/fernet-keys/1")) == (isSequenceLost ? "hunter2" : "rotated"))
    }

    @Test func theKeyCanFollowAStartWithoutIt() throws {
        for name in ["0", "1"] { try Self.write("old \(name)", to: directory.file("cloud/credential-keys"), name) }
        try copy(directory)
        let new = try empty("new")
        #expect(try StateRestore(new, devices: disks).restoreWithoutKey())
        let interim = try new.open()
        #expect(interim.key != identity.key && interim.hashSuffix == identity.hashSuffix)
        #expect(try StateRecord(new).needsAdministrator)
        #expect(try new.storedMap()?.settings == ["read-only": "yes"])
        try add("admin", in: new)
        for name in ["0", "1"] { try Self.write("new \(name)", to: new.file("cloud/credential-keys"), name) }
        try changeMap(in: new) { $0.settings["read-only"] = "no" }
        try copy(new)
        let sealed = try ObjectKeys(clusterKey: interim.accessKey).seal([1, 2], with: [])

        #expect(try StateRestore(new, devices: []).restore(with: .success(identity.recoveryKey)))
        try StateRestore(new, devices: []).catchUp()
        try copy(new)
        for restored in [new, try recreated("again")] {
            #expect(try restored.open().key == identity.key)
            #expect(try !RestoreMarks(restored).hasNewKey)
            let keys = try (0..<4).map { try text(restored.file("cloud/credential-keys/\($0)")) }
            #expect(keys == ["new 0", "new 1", "old 0", "old 1"])
            #expect(try users(in: restored) == ["ann"])
            #expect(try restored.storedMap()?.settings == ["read-only": "no", "cloud.broker": Self.broker])
            #expect(try ObjectKeys(clusterKey: restored.open().accessKey).open(sealed, with: []) == [1, 2])
        }
    }

    @Test(arguments: [false, true], [false, true])
    func twoKeysGiveTheSameNodeInEitherOrder(isOriginalFirst: Bool, hasNewerMap: Bool) throws {
        try Self.write("old", to: directory.file("cloud/credential-keys"), "0")
        try copy(directory)
        let between = try empty("between")
        #expect(try StateRestore(between, devices: disks).restoreWithoutKey())
        let interim = try between.open()
        try add("admin", in: between)
        try Self.write("new", to: between.file("cloud/credential-keys"), "0")
        if hasNewerMap { try changeMap(in: between) { $0.settings["read-only"] = "no" } }
        try copy(between)
        let sealed = try ObjectKeys(clusterKey: interim.accessKey).seal([1, 2], with: [])

        let new = try empty("new")
        for given in isOriginalFirst ? [identity, interim] : [interim, identity] {
            let restore = StateRestore(new, devices: disks)
            #expect(try restore.restore(with: .success(given.recoveryKey)))
            // The original key alone does not verify the newer map, so that start is refused.
            if hasNewerMap, isOriginalFirst, given.key == identity.key { continue }
            try restore.catchUp()
            try copy(new)
        }
        #expect(try RestoreMarks(new).hasNewKey, "the databases' backup has the administrator of the time between")
        for restored in [new, try recreated("again")] {
            #expect(try restored.open().key == identity.key)
            #expect(try users(in: restored) == ["ann"])
            let keys = try Set((0..<2).map { try text(restored.file("cloud/credential-keys/\($0)")) })
            #expect(keys == ["old", "new"])
            let settings = ["read-only": hasNewerMap ? "no" : "yes", "cloud.broker": Self.broker]
            #expect(try restored.storedMap()?.settings == settings)
            #expect(try ObjectKeys(clusterKey: restored.open().accessKey).open(sealed, with: []) == [1, 2])
        }
        let refused = try empty("refused")
        #expect(throws: CommandError.self) {
            _ = try StateRestore(refused, devices: self.disks).restore(with: .success(interim.recoveryKey))
        }
        #expect(ClusterDirectory.entries(of: refused.path).isEmpty)
    }

    @Test(arguments: [false, true]) func theKeyBringsPostgreSQLBackUnlessFilesHaveNewerRows(hasRows: Bool) throws {
        try copy(directory)
        let new = try empty("new")
        #expect(try StateRestore(new, devices: disks).restoreWithoutKey())
        if hasRows { try Self.write("rows", to: new.file("cloud"), "identity.db") }
        #expect(try StateRestore(new, devices: disks).restore(with: .success(identity.recoveryKey)))
        let database = try MemberFile.open(new)?.cloudDatabase
        #expect((database == nil) == hasRows)
    }

    @Test func aMapThatTheKeyDoesNotVerifyNeedsConsent() throws {
        try copy(directory)
        let other = try empty("other")
        #expect(try StateRestore(other, devices: disks).restoreWithoutKey())
        try add("intruder", in: other)
        try changeMap(in: other) { $0.settings["read-only"] = "no" }
        try copy(other, to: [disks[0]])
        let (restore, before) = (StateRestore(directory, devices: []), try StateRecord(directory))
        #expect(throws: CommandError.self) { try restore.catchUp() }
        #expect(try directory.storedMap()?.settings["read-only"] == "yes")
        #expect(try StateRecord(directory) == before)
        try restore.catchUp(trustsUnverified: true)
        #expect(try directory.storedMap()?.settings == ["read-only": "no", "cloud.broker": Self.broker])
        #expect(try users(in: directory) == ["ann"])
    }

    @Test func aRestoredMemberVotesOnlyWhenNoOtherCanHaveANewerMap() throws {
        let others = ["e", "f"].map { String(repeating: $0, count: 32) }
        try changeMap(in: directory) { $0.nodes += [1, 2].map { Self.member(others[$0 - 1], number: $0) } }
        try copy(directory)
        let mark = try recreated("new").file(StateRecord.voteHoldMark)
        let hold = VoteHold(mark: mark)
        var map = try #require(try directory.storedMap())
        hold.note(MapStanding(node: Array(others[0].utf8), version: map.version, clock: 0))
        #expect(!hold.release(node, in: map))
        hold.note(MapStanding(node: Array(others[1].utf8), version: map.version + 1, clock: 0))
        #expect(!hold.release(node, in: map))
        #expect(VoteHold(mark: mark).isActive)
        map.version += 1
        #expect(hold.release(node, in: map))
        #expect(!VoteHold(mark: mark).isActive)
    }

    @Test func aMovedMemberIsCalledWhereItRespondsUntilTheMapChanges() {
        var (moved, other) = (MovedNodes(), Self.member("other", number: 1))
        let (old, new) = (moved.address(of: other), NodeAddress(host: "10.0.1.2", port: 1))
        var changes = [moved.note(other, at: new, isDown: false), moved.note(other, at: new, isDown: true)]
        changes.append(moved.note(other, at: new, isDown: true))
        #expect(moved.address(of: other) == new)
        changes.append(moved.note(nil, at: new, isDown: false))
        #expect(moved.address(of: other) == old)
        changes.append(moved.note(other, at: new, isDown: true))
        #expect(changes == [false, true, false, true, true])
        other.host = "10.0.2.2"
        #expect(moved.address(of: other).host == "10.0.2.2")
    }

    @Test func aMovedNodesPortIsOptional() {
        let texts = ["a", "a:7", "fd00::1", "[fd00::1]:7", "[fd00::1]", "a:", "a:70000", ":7"]
        let read: [String?] = texts.map { text in NodeAddress(text, defaultPort: 1).map { "\($0.host) \($0.port)" } }
        #expect(read == ["a 1", "a 7", "fd00::1 1", "fd00::1 7", "fd00::1 1", nil, nil, nil])
    }

    @Test func aVanishingDirectoryDoesNotEmptyTheCopies() throws {
        var state = NodeState(directory, identity: identity, node: node)
        let now = ContinuousClock.now
        var changes = [try state.refresh(now: now)]
        unlink(directory.file("cloud/fernet-keys/1"))
        changes.append(try state.refresh(now: now))
        changes.append(try state.refresh(now: now + .seconds(2)))
        #expect(changes == [true, false, true])
        unlink(directory.file("users.json"))
        let after = try? state.refresh(now: now + .seconds(9))
        #expect(after == nil && state.sealed["users.json"] != nil)
    }

    @Test func anAppendChangesOnlyTheLastPiece() throws {
        let (path, coder) = (directory.file("users.json"), PieceCoder(identity.recoveryKey))
        let users = "ringfort-users 8\nlog 1\n" + String(repeating: "x", count: 3_500_000)
        try Self.write(users, to: directory.path, "users.json")
        let before = try StateFile(path: path, coder: coder).content
        try Self.write(users + "\tchange\n", to: directory.path, "users.json")
        let after = try StateFile(path: path, coder: coder, previous: before).content
        #expect(try after == StateFile(path: path, coder: coder).content)
        #expect(Set(after.pieces).subtracting(before.pieces).count == 1)
    }

    @Test func theMirrorSparesANewerCopy() throws {
        try copy(directory)
        let old = try recreated("old")
        try changeMap(in: directory) { $0.settings["read-only"] = "no" }
        try copy(directory, to: [disks[1]])
        let newer = StateDisk(disks[1])?.current?.sequence
        let mirror = StateMirror(old, identity: identity, node: node, logger: Logger(label: "test"))
        // The map lacks the first disk's path.
        let (paths, move) = (["/former", disks[1]], DeviceMove(id: 0, from: "/former", to: disks[0]))
        let devices = [0, 1].map { NodeDevice(id: UInt16($0), name: "d\($0)", directory: paths[$0]) }
        try mirror.start(on: devices) { [move] }
        defer { mirror.close() }
        try add("bob", in: old)
        mirror.flush(timeout: .seconds(60))
        let present = try StateFile(path: old.file("users.json"), coder: PieceCoder(identity.recoveryKey)).content
        for _ in 0..<20 where StateDisk(disks[0])?.current?.open(with: identity.recoveryKey)?["users.json"] != present {
            // A flush does not wait for a disk that is slow.
            usleep(500_000)
        }
        #expect(StateDisk(disks[0])?.current?.open(with: identity.recoveryKey)?["users.json"] == present)
        #expect(StateDisk(disks[1])?.current?.sequence == newer)
    }

    @Test func theKeyIsReadAsItIsTyped() {
        let key = identity.recoveryKey
        #expect(RecoveryKey(text: " " + key.text.lowercased() + "\r\n")?.id == key.id)
        #expect(RecoveryKey(text: String(key.text.dropLast(2))) == nil)
    }

    @Test func doctorAsksForTheKeyOnlyWhereItHelps() {
        func checks(_ reports: [String: StateReport]) -> [String] {
            StateReport.findings(reports, isAlone: reports.count == 1, data: "data").map {
                $0.check + ($0.isProblem ? "!" : "")
            }
        }
        var (report, saved) = (StateReport(), StateReport())
        saved.hasSavedKey = true
        #expect(checks(["a": report]).isEmpty)
        report.hasSeparateDisks = true
        #expect(checks(["a": report]) == ["recovery-key-unsaved"])
        #expect(checks(["a": report, "b": saved]).isEmpty)
        (report.separateDisks, report.unnamedDisks) = (["/b", "/c"], ["/b", "/c"])
        #expect(checks(["a": report]) == ["disks-unnamed", "recovery-key-unsaved"])
        report.command = .minio
        #expect(checks(["a": report]) == ["disks-unnamed!", "recovery-key-unsaved!"])
        (report.unnamedDisks, report.hasSavedKey) = (["/c"], true)
        #expect(checks(["a": report]) == ["disks-unnamed"])
        report.command = .up
        #expect(checks(["a": report]).isEmpty)
        saved.stale = ["d1 (full)"]
        #expect(checks(["a": saved]) == ["state-copy-stale"])
        saved.hasNoCopy = true
        #expect(checks(["a": saved]) == ["state-copy-stale!"])
    }

    @Test func noNameLeavesTheDataDirectory() {
        #expect(DataFile.wayBack(of: "cloud/fernet-keys/1") == .disks)
        #expect(DataFile.wayBack(of: "cloud/fernet-keys/..") == nil)
        #expect(DataFile.wayBack(of: "device-3.path") == .madeAgain)
        #expect(DataFile.wayBack(of: "unknown.json") == nil)
    }
}
