import Access
import CloudBackups
import ClusterMap
import JSON
import LocalNode
import PlatformKit
import Proxy
import Synchronization
import Testing
import VolumeBackups

@testable import SiteRecovery

/// Exports the parts of one cloud, and applies them to another with a different key.
final class CopyPartTests {
    /// What stands in for a cloud's state.
    private final class Shared<Value: Sendable>: Sendable {
        private let stored: Mutex<Value>

        init(_ value: Value) { stored = Mutex(value) }

        var value: Value {
            get { stored.withLock { $0 } }
            set { stored.withLock { $0 = newValue } }
        }
    }

    private let (lostKey, newKey) = (ClusterKey(secret: [1]), ClusterKey(secret: [2]))
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private func endpoint(_ folder: String) throws -> RemoteEndpoint {
        let path = scratch.directory.file(folder)
        try ClusterDirectory.makeDirectory(path)
        return try RemoteEndpoint.folder(path, mayWrite: true)
    }

    private func copy(of part: some CopyPart) throws -> PartCopy {
        var records: [JSONValue] = []
        try part.export(for: PartPlace(target: "offsite", endpoint: endpoint("offsite"), cloud: "aa")) {
            records.append($0)
        }
        return PartCopy(cloud: "aa", records: records)
    }

    private func recovery(isDrill: Bool = false) -> Recovery {
        var request = Recovery.Request()
        request.isDrill = isDrill
        let recovery = Recovery(request, clusterKey: newKey, world: .system())
        recovery.renamed = ["0123": "4567"]
        return recovery
    }

    private func notes(_ part: some CopyPart, _ copy: PartCopy, isDrill: Bool = false) throws -> [String] {
        let recovery = self.recovery(isDrill: isDrill)
        try part.plan(copy, recovery)
        return recovery.plan.notes.map { "\($0.outcome) \($0.kind) \($0.name)" }
    }

    // MARK: Users

    private func store(_ name: String, _ key: ClusterKey) -> (UserStore, UsersPart) {
        let store = UserStore(path: scratch.directory.file(name), clusterKey: key)
        return (store, UsersPart(store, clusterKey: key))
    }

    private func change(_ store: UserStore, _ body: (inout UserFile) throws -> Void) throws {
        var file = try store.load()
        try body(&file)
        try store.edit { [file] users throws(UserFile.Failure) in users = file }
    }

    @discardableResult
    private func add(_ name: String, to account: String = "shop", in file: inout UserFile, now: UInt64 = 100) throws
        -> AccessKey
    {
        let (account, name) = (Array(account.utf8), Array(name.utf8))
        try file.add(account: account, name: name, key: Array("key \(now)".utf8), roles: [.admin], now: now)
        return try file.addAccessKey(account: account, name: name, now: now)
    }

    @Test func usersKeepTheirIdsKeysAndLocks() throws {
        let ((lost, source), (new, part)) = (store("lost", lostKey), store("new", newKey))
        var keys: [AccessKey] = []
        try change(lost) { file in
            keys = [try self.add("admin", to: "admin", in: &file)]
            for name in ["ann", "bob", "eve"] { keys.append(try self.add(name, in: &file)) }
            try UserLocks.setDisabled(true, account: Array("shop".utf8), name: Array("eve".utf8), in: &file, now: 101)
            try file.markRevoked("RFAKGONE", now: 101)
            try file.setSiteHorizon(100, now: 101)
        }
        try change(new) { file in
            try self.add("admin", to: "admin", in: &file, now: 200)
            try self.add("bob", in: &file, now: 200)
        }
        let (copy, mark) = (try self.copy(of: source), try part.changeMark())
        let expected = [
            "substituted store user admin:admin", "skipped store user shop:bob", "substituted account shop",
        ]
        #expect(try notes(part, copy) == expected)
        #expect(try part.changeMark() == mark)

        #expect(try part.apply(copy, recovery()).isEmpty)
        let (before, after) = (try lost.load(), try new.load())
        #expect(after[Array("shop:ann".utf8)]?.id == before[Array("shop:ann".utf8)]?.id)
        #expect(after.signer(keys[0].id)?.user.key == Array("key 200".utf8))
        #expect(after.signer(keys[1].id)?.secret == keys[1].secret)
        #expect(after.signer(keys[2].id) == nil)
        #expect(UserLocks.isDisabled(try #require(after[Array("shop:eve".utf8)]), in: after))
        #expect(after.revocationTime(of: "RFAKGONE") != nil)
        #expect(after.siteHorizon == nil)

        _ = try part.apply(copy, recovery())
        #expect(try new.load().digests == after.digests)
    }

    @Test func aUserDoesNotComeBackWithoutTheirGroup() throws {
        let ((lost, source), (new, part)) = (store("lost", lostKey), store("new", newKey))
        let (shop, ann) = (Array("shop".utf8), Array("ann".utf8))
        for (store, now) in [(lost, UInt64(100)), (new, 200)] {
            try change(store) {
                try $0.add(
                    .group, account: shop, name: Array("temps".utf8), key: Array("\(now)".utf8), roles: [], now: now)
            }
        }
        try change(lost) { file in
            try self.add("ann", in: &file)
            let ids = file.principals(.group, of: shop).map(\.id)
            try file.change(shop, ann, now: 101) { user throws(UserFile.Failure) in user.groups = ids }
        }
        let copy = try self.copy(of: source)
        #expect(try notes(part, copy) == ["skipped store user shop:ann", "skipped store group shop:temps"])
        _ = try part.apply(copy, recovery())
        #expect(try new.load().list.isEmpty)
    }

    @Test func whatALaterCopyHasRevokedStaysRevoked() throws {
        let ((lost, source), (new, part)) = (store("lost", lostKey), store("new", newKey))
        let shop = Array("shop".utf8)
        var keys: [AccessKey] = []
        try change(lost) { file in
            for (name, now) in [("ann", UInt64(100)), ("bob", 101), ("cat", 102)] {
                keys.append(try self.add(name, in: &file, now: now))
            }
        }
        var copy = try self.copy(of: source)
        try change(lost) { file in
            try file.removeAccessKey(keys[0].id, account: shop, name: Array("ann".utf8), now: 110)
            try file.remove(account: shop, name: Array("bob".utf8), now: 110)
            try self.add("intruder", in: &file, now: 110)
        }
        let later = try self.copy(of: source)
        copy.later = { later }
        #expect(try notes(part, copy) == ["substituted store user shop:ann", "substituted store user shop:bob"])
        _ = try part.apply(copy, recovery())
        let after = try new.load()
        #expect(after.list.map { String(decoding: $0.name, as: UTF8.self) } == ["ann", "cat"])
        #expect(keys.map { after.signer($0.id) != nil } == [false, false, true])
    }

    @Test func aDrillHasNoProviderThatItMayNotContact() throws {
        let ((lost, source), (new, part)) = (store("lost", lostKey), store("new", newKey))
        let (shop, name) = (Array("shop".utf8), WebIdentityProvider.entryName("id.example.com"))
        try change(lost) { file in
            try file.add(.provider, account: shop, name: name, key: Array("key".utf8), roles: [], now: 100)
            try file.change(shop, PrincipalKind.provider.name(name), now: 101) { entry throws(UserFile.Failure) in
                entry.provider = WebIdentityProvider(url: "https://id.example.com", clientIDs: ["a"], thumbprints: [])
            }
        }
        let copy = try self.copy(of: source)
        #expect(try notes(part, copy, isDrill: true).map { $0.hasSuffix("shop:id.example.com") } == [true])
        for isDrill in [true, false, true, false] {
            _ = try part.apply(copy, recovery(isDrill: isDrill))
            #expect(try new.load().principals(.provider, of: shop).count == (isDrill ? 0 : 1))
        }
    }

    // MARK: Settings

    private func settings(_ values: Shared<[String: String]>, _ key: ClusterKey, policy: String) -> SettingsPart {
        SettingsPart(clusterKey: key) {
            var state = SettingsPart.State()
            state.settings = values.value
            state.policies = [MapPolicy(name: policy)]
            return state
        } change: { changed in
            guard changed["name-check.longest"] == nil else { throw CommandError("refused") }
            values.value.merge(changed) { $1 }
        }
    }

    @Test func settingsAndRemotesComeBack() throws {
        var remote = try Remote(
            name: "far", url: "https://s3.example.com", region: "r", accounts: nil, allowsUnencrypted: false)
        try remote.setCredentials(accessKey: "id", secretKey: "secret", keys: ObjectKeys(clusterKey: lostKey))
        let lost = Shared([
            "s3.kms-keys": "required", "audit.days": "7", "audit.forward": "syslog://logs.example.com",
            "cloud.virtual-ip": "192.0.2.1", "remote.far": remote.stored, "name-check.longest": "9",
            "require-encryption.0123": "yes",
        ])
        let new = Shared(["s3.kms-keys": "optional", "audit.days": "30"])
        let (copy, part) = (
            try self.copy(of: settings(lost, lostKey, policy: "gold")), settings(new, newKey, policy: "a")
        )
        let always = [
            "substituted setting audit.days", "skipped setting cloud.virtual-ip", "skipped storage policy gold",
        ]
        #expect(try notes(part, copy) == always)
        let more = Set(try notes(part, copy, isDrill: true)).subtracting(always)
        #expect(more == ["skipped setting audit.forward", "skipped remote far"])

        #expect(try part.apply(copy, recovery(isDrill: true)).map(\.name) == ["name-check.longest"])
        #expect(new.value == ["s3.kms-keys": "required", "audit.days": "30", "require-encryption.4567": "yes"])
        _ = try part.apply(copy, recovery())
        let keys = ObjectKeys(clusterKey: newKey)
        #expect(try Remote.all(in: new.value)["far"]?.credentials(keys)?.secretKey == Array("secret".utf8))
    }

    @Test func aLaterCopyOnlyNarrowsSettings() throws {
        let lost = Shared(["read-only.accounts": "AUTH_a", "sync.hosts": "a,b", "audit.days": "7"])
        let source = settings(lost, lostKey, policy: "a")
        var copy = try self.copy(of: source)
        lost.value = ["read-only.accounts": "AUTH_b", "sync.hosts": "b,c", "open-expired": "yes"]
        let later = try self.copy(of: source)
        copy.later = { later }
        let new = Shared<[String: String]>([:])
        let part = settings(new, newKey, policy: "a")
        #expect(try notes(part, copy) == ["substituted setting read-only.accounts", "substituted setting sync.hosts"])
        _ = try part.apply(copy, recovery())
        #expect(new.value == ["read-only.accounts": "AUTH_a,AUTH_b", "sync.hosts": "b", "audit.days": "7"])
    }

    @Test func aDrillOfAProjectHasOnlyItsRemotes() throws {
        let (lost, new) = (Shared<[String: String]>([:]), Shared<[String: String]>([:]))
        for name in ["lab", "shop"] {
            var remote = try Remote(
                name: name, url: "https://s3.example.com", region: "r", accounts: ["AUTH_\(name)"],
                allowsUnencrypted: false)
            try remote.setCredentials(accessKey: "id", secretKey: "secret", keys: ObjectKeys(clusterKey: lostKey))
            lost.value["remote.\(name)"] = remote.stored
        }
        var request = Recovery.Request()
        request.isDrill = true
        request.projects = ["lab"]
        request.contacts = ["remotes"]
        _ = try settings(new, newKey, policy: "a").apply(
            copy(of: settings(lost, lostKey, policy: "a")), Recovery(request, clusterKey: newKey, world: .system()))
        #expect(Array(new.value.keys) == ["remote.lab"])
    }

    @Test(arguments: [false, true]) func aSiteLinkStaysBehind(isDrill: Bool) throws {
        let link = try SiteLink(
            url: "https://west.example.com", terms: SiteLink.Terms(peer: "ab", keepDays: 30),
            secret: SiteSecret(id: "id", secret: "secret"), keys: ObjectKeys(clusterKey: lostKey))
        let (lost, new) = (Shared([SiteLink.setting: link.remote.stored]), Shared<[String: String]>([:]))
        let (copy, part) = (try self.copy(of: settings(lost, lostKey, policy: "a")), settings(new, newKey, policy: "a"))
        #expect(try notes(part, copy, isDrill: isDrill) == ["skipped site link https://west.example.com"])
        var request = Recovery.Request()
        request.isDrill = isDrill
        request.contacts = ["remotes"]
        _ = try part.apply(copy, Recovery(request, clusterKey: newKey, world: .system()))
        #expect(new.value.isEmpty)
    }

    // MARK: Targets

    @Test func otherTargetsAreAddedUnlessItIsADrill() throws {
        func part(_ stored: Shared<[BackupTargetsPart.Target]>) -> BackupTargetsPart {
            BackupTargetsPart(cloud: "bb", all: { stored.value }, add: { stored.value.append($0) })
        }
        // Its folder has no sign of this key.
        var gone = try endpoint("gone")
        gone.key = try BackupKey()
        let lost = Shared<[BackupTargetsPart.Target]>([
            ("offsite", try endpoint("offsite"), false), ("gone", gone, false), ("nas", try endpoint("nas"), true),
        ])
        let (copy, new) = (try self.copy(of: part(lost)), Shared<[BackupTargetsPart.Target]>([]))
        #expect(
            try notes(part(new), copy, isDrill: true) == ["skipped backup target gone", "skipped backup target nas"])
        #expect(try part(new).apply(copy, recovery(isDrill: true)).isEmpty)
        #expect(new.value.isEmpty)

        #expect(try part(new).apply(copy, recovery()).map(\.name) == ["gone"])
        #expect(
            new.value.map { "\($0.name) \($0.endpoint.isReadOnly) \($0.isDefault)" } == [
                "gone true false", "nas false true",
            ])
    }
}
