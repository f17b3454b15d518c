import Glibc
import Testing

@testable import Access

private func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

@Suite struct CredentialChainTests {
    @Test func rotationKeepsTheHolderAndHidesNoAncestor() {
        let member = CredentialChain(["ec2", "token/1", "user/ann"])
        var keys = [CredentialChain("k0", of: "shop:app", madeBy: member)]
        for number in 1..<30 { keys.append(CredentialChain("k\(number)", of: "shop:app", madeBy: keys.last)) }
        let session = CredentialChain("session", madeBy: keys.last)
        #expect(session.ids.count == 11 && session.holder == "shop:app" && session.ids.last == "user/ann")
        for key in keys { #expect(session.descends(from: key), "\(key.id)") }
        #expect(!session.descends(from: CredentialChain("other", of: "shop:app", madeBy: member)))
        #expect(CredentialChain(text: session.text.utf8) == session)
    }

    @Test(arguments: ["admin:admin", "user/ann", "RFAKQ5T7YH2MZK4X6B3N", "a b", ""])
    func aChosenAccessKeyPassesForNothingElse(key: String) {
        let id = CredentialChain.id(ofIdentityKey: bytes(key))
        #expect(id.hasPrefix("key/") && !CredentialChain.isUser(id) && !id.utf8.contains(32))
    }

    @Test func theChainTravelsWithAnIdentity() throws {
        let envelope = IdentityEnvelope(clusterKey: ClusterKey(secret: [1]))
        var identity = Identity.user(account: bytes("a"), name: bytes("b"), roles: [])
        identity.credential = CredentialChain(["token/1", "user/ann"])
        #expect(envelope.answer(try envelope.seal(IdentityAnswer(identity: identity)))?.identity == identity)
    }
}

@Suite struct CredentialLedgerTests {
    @Test func aUseIsNotedOnceAMinuteAndCountsForTheTokensParent() {
        let (ledger, token) = (CredentialLedger(), CredentialChain(["token/2", "app", "token/1", "user/ann"]))
        #expect(ledger.isDue(token, now: 1000))
        ledger.noteUse(of: token, user: "ann", project: "shop", service: "swift", now: 1000)
        #expect(!ledger.isDue(token, now: 1059) && ledger.isDue(token, now: 1060) && ledger.isDue(token, now: 900))
        #expect(ledger.record(of: "app")?.lastUsed == 1000 && ledger.record(of: "token/1") == nil)
    }

    @Test func twoLedgersComeToRest() {
        let (one, two, key) = (CredentialLedger(), CredentialLedger(), CredentialChain(["key", "a:b"]))
        one.add(CredentialRecord(key, project: "a", created: 5))
        two.noteUse(of: key, user: "a:b", project: nil, service: "s3", now: 1000)
        one.merge(two.changes(after: 0).map(\.record), now: 1000)
        two.merge(one.changes(after: 0).map(\.record), now: 1000)
        let sequence = one.sequence
        one.merge(two.changes(after: 0).map(\.record), now: 1000)
        #expect(one.changes(after: sequence).isEmpty && one.record(of: "key") == two.record(of: "key"))
        #expect(one.record(of: "key")?.project == "a" && one.record(of: "key")?.lastUsed == 1000)
    }

    @Test func tokensDisplaceNoKeyAndAreForgotten() {
        let ledger = CredentialLedger(maxLasting: 10, maxTemporary: 10)
        ledger.add(CredentialRecord(CredentialChain(["key"]), created: 1))
        for number in 0..<100 { ledger.add(CredentialRecord(CredentialChain(["token/\(number)"]), created: number)) }
        #expect(ledger.changes(after: 0).count <= 11 && ledger.record(of: "token/99") != nil)
        ledger.prune(now: 8 * 86_400)
        #expect(ledger.changes(after: 0).map(\.record.id) == ["key"])
    }
}

/// A users file with the owner `test:ann` and the role `test:role/job`.
@Suite final class RevocationTests {
    private let (account, ann, name) = (bytes("test"), bytes("ann"), bytes("test:ann"))
    private let clusterKey = ClusterKey(secret: [1])
    private let directory: String
    private let users: UserDirectory

    init() throws {
        var template = Array("/tmp/ringfort-credentials-XXXXXX".utf8CString)
        let made = template.withUnsafeMutableBufferPointer { mkdtemp($0.baseAddress!).map { String(cString: $0) } }
        directory = try #require(made)
        let store = UserStore(path: directory + "/users", clusterKey: clusterKey)
        try store.edit { file throws(UserFile.Failure) in
            try file.add(account: bytes("test"), name: bytes("ann"), key: bytes("secret"), roles: .admin, now: 1)
            try file.add(.role, account: bytes("test"), name: bytes("job"), key: bytes("unknown"), roles: [], now: 1)
        }
        users = try UserDirectory(store: store, clusterKey: clusterKey, now: 10)
    }

    deinit {
        for suffix in ["", ".lock"] { unlink(directory + "/users" + suffix) }
        rmdir(directory)
    }

    private func addKey() throws -> AccessKey {
        try users.edit { file throws(UserFile.Failure) in try file.addAccessKey(account: account, name: ann, now: 2) }
    }

    private func revoke(_ id: String) throws {
        try users.edit { file throws(UserFile.Failure) in try file.markRevoked(id, now: 3) }
    }

    private func signIn() throws -> [UInt8] {
        try #require(users.authenticate(qualifiedName: name, key: bytes("secret"), now: 10)).text
    }

    private func works(_ session: SessionCredentials) -> Bool {
        (try? users.signer(session.accessKey, token: session.token, now: 10)) != nil
    }

    @Test func sessionsWorkOnlyWhileTheirKeyDoes() throws {
        let key = try addKey()
        let parent = try users.signer(key.id, now: 10)
        let assumed = try users.beginSession(
            of: bytes("test:role/job"), name: bytes("s"), policy: [], parent: parent, lifetime: 900, now: 10)
        let sessions = [
            try users.beginSession(as: parent, name: [], policy: [], lifetime: 900, now: 10), try #require(assumed),
        ]
        for session in sessions {
            let signer = try users.signer(session.accessKey, token: session.token, now: 10)
            #expect(signer.identity.credential?.makers == parent.identity.credential?.ids)
            #expect(signer.session?.origin?.issued == 10 && signer.session?.claims.isEmpty == true)
        }
        for isActive in [false, true] {
            try users.edit { file throws(UserFile.Failure) in
                try file.setAccessKey(key.id, isActive: isActive, account: account, name: ann, now: 3)
            }
            #expect(sessions.map { works($0) } == [isActive, isActive])
        }
        try revoke(String(decoding: sessions[0].accessKey, as: UTF8.self))
        #expect(sessions.map { works($0) } == [false, true])
        try users.edit { file throws(UserFile.Failure) in
            try file.removeAccessKey(key.id, account: account, name: ann, now: 4)
        }
        #expect(!works(sessions[1]))
    }

    @Test func aRotatedKeyOutlastsItsMakerButNoMark() throws {
        let (old, new) = (try addKey(), try addKey())
        let maker = try users.signer(old.id, now: 10).identity.credential
        try users.edit { file throws(UserFile.Failure) in
            try file.change(account, ann, now: 3) { user throws(UserFile.Failure) in user.setMaker(maker, ofKey: new.id)
            }
            try file.removeAccessKey(old.id, account: account, name: ann, now: 4)
        }
        let stored = try UserStore(path: directory + "/users", clusterKey: clusterKey).load()
        #expect(stored[name]?.chain(ofKey: new.id).makers == maker?.ids)
        #expect(try users.signer(new.id, now: 10).secret == new.secret)
        try revoke(String(decoding: new.id, as: UTF8.self))
        #expect(throws: Signer.Failure.unknownKey) { try self.users.signer(new.id, now: 10) }
    }

    @Test func signingOutEndsOneToken() throws {
        let (first, second) = (try signIn(), try signIn())
        #expect(users.verify(first, now: 10) != nil)
        try users.signOut(token: first, now: 5)
        #expect(users.verify(first, now: 10) == nil && users.verify(second, now: 10) != nil)
        #expect(users.ledger.record(ofToken: first)?.project == "test")
    }

    @Test func tooManySignOutsEndAllTokens() throws {
        let token = try signIn()
        var file = users.users(now: 10) { $0 }
        let user = try file.user(account, ann)
        for number in 0...UserFile.maxSignOutsPerUser {
            #expect(file[name]?.generation == user.generation)
            try file.signOut(token: "token/\(number)", of: user, expiry: 1000, now: 5)
        }
        #expect(file[name]?.generation != user.generation)
        #expect(file.principals(.group, of: UserFile.revocationAccount).count == UserFile.maxSignOutsPerUser)
        #expect(!file.hasEnded(token: CredentialChain.fingerprint(ofToken: token)))
    }

    @Test func aSignOutRemovesAFewExpiredMarksAndCountsNone() throws {
        var file = users.users(now: 10) { $0 }
        let user = try file.user(account, ann)
        for number in 0..<UserFile.maxSignOutsPerUser {
            try file.signOut(token: "token/\(number)", of: user, expiry: 1000 + UInt64(number), now: 5)
        }
        try file.signOut(token: "token/new", of: user, expiry: 200_000, now: 100_000 * UserFile.ticksPerSecond)
        let removed = (0..<UserFile.maxSignOutsPerUser).filter { !file.hasEnded(token: "token/\($0)") }
        #expect(removed == Array(0..<UserFile.maxRemovalsPerSignOut))
        #expect(file.hasEnded(token: "token/new"))
        #expect(file[name]?.generation == user.generation)
    }

    @Test func signOutsLeaveRoomForUsersAndRevocations() throws {
        var file = users.users(now: 10) { $0 }
        file.capacity.names = 20
        let user = try file.user(account, ann)
        for number in 0..<40 { try file.signOut(token: "token/\(number)", of: user, expiry: 1000, now: 5) }
        #expect(file.count(.group, of: UserFile.revocationAccount) == 4)
        #expect(file[name]?.generation != user.generation)
        try file.add(account: account, name: bytes("bob"), key: bytes("secret"), roles: [], now: 6)
        try file.markRevoked("key", now: 6)
    }

    @Test(arguments: ["test:ann", "token/1", "links/test"])
    func aLinkKeyEndsWithItsMakerButLaterOnesCount(revoked: String) throws {
        let maker = CredentialChain(["token/1", "test:ann"])
        func note() -> [UInt8] { users.note(for: link(), madeBy: maker, namesMaker: true, now: 10) }
        func isValid(_ note: [UInt8]?) -> Bool { users.check(link(note), now: 10).isValid }
        let first = note()
        #expect(isValid(first) && isValid(nil))
        try revoke(revoked)
        #expect(!isValid(first) && isValid(note()))
        #expect(isValid(nil) == (revoked != "links/test"))
    }

    private func link(_ note: [UInt8]? = nil) -> LinkKey {
        LinkKey(bytes("the key"), account: bytes("AUTH_test"), container: [], note: note)
    }

    @Test func aLinkKeyEndsWithItsUserAndNoNamesakeRevivesIt() throws {
        let key = link(users.note(for: link(), madeBy: CredentialChain(["test:ann"]), namesMaker: true, now: 10))
        #expect(users.check(key, now: 10).isValid)
        try users.edit { file throws(UserFile.Failure) in try file.remove(account: account, name: ann, now: 6) }
        #expect(!users.check(key, now: 10).isValid)
        try users.edit { file throws(UserFile.Failure) in
            try file.add(account: account, name: ann, key: bytes("secret"), roles: [], now: 7)
        }
        #expect(!users.check(key, now: 10).isValid)
    }

    @Test func norDoesANamesakeReviveALinkKeyOfRelease1() throws {
        var key = link(users.note(for: link(), madeBy: CredentialChain(["test:ann"]), namesMaker: false, now: 10))
        #expect(users.finalNote(of: key, now: 10) == nil)
        try users.edit { file throws(UserFile.Failure) in try file.remove(account: account, name: ann, now: 6) }
        key.note = users.finalNote(of: key, now: 10)
        try users.edit { file throws(UserFile.Failure) in
            try file.add(account: account, name: ann, key: bytes("secret"), roles: [], now: 7)
        }
        #expect(!users.check(key, now: 10).isValid)
    }

    @Test func aStoredLinkKeyIsEncryptedAndAPlainOneIsStillRead() throws {
        let stored = try users.encrypted(link())
        #expect(!stored.contains(bytes("the key")) && LinkKey.isEncrypted(stored))
        #expect(try stored == users.encrypted(link()))
        #expect(users.linkKey(stored: stored) == bytes("the key") && users.linkKey(stored: bytes("a")) == bytes("a"))
        #expect(users.linkKey(stored: stored.dropLast()) == nil)
    }

    @Test func aShareLinkOutlastsASignOutButNotItsMaker() throws {
        let token = try signIn()
        let maker = try #require(users.verify(token, now: 10)?.credential)
        let link = try users.beginShareLink(in: bytes("AUTH_test"), madeBy: maker, expiry: 100, now: 10)
        try users.signOut(token: token, now: 5)
        #expect(users.check(shareLink: link, now: 10)?.isValid == true)
        #expect(users.check(shareLink: Array(link.dropLast(4)), now: 10)?.isValid == nil)
        try users.edit { file throws(UserFile.Failure) in try file.remove(account: account, name: ann, now: 6) }
        #expect(users.check(shareLink: link, now: 10)?.isValid == false)
    }
}
