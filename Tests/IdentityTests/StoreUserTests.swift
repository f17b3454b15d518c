import Access
import Glibc
import JSON
import SQL
import Synchronization
import TestDatabases
import Testing
import Throttling

@testable import Identity
@testable import Monitoring
@testable import PlatformKit

private func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

/// A clock that moves on at every reading, so that nothing waits for the next second.
private final class Seconds: Sendable {
    private let milliseconds = Atomic<Int64>(1_700_000_000_000)
    /// Runs once, when a password has been read and is about to be checked.
    let beforeCheck = Mutex<(@Sendable () -> Void)?>(nil)

    var now: Int64 { milliseconds.add(20, ordering: .relaxed).newValue / 1000 }

    func skip(_ seconds: Int64) { milliseconds.add(seconds * 1000, ordering: .relaxed) }
}

/// The store has `lab:bea`, with the key `secret` and the roles `.admin` and `.reseller_admin`.
@Suite final class StoreUserTests {
    private let (lab, bea) = (bytes("lab"), bytes("bea"))
    private let database = TestDatabase()
    private let clock = Seconds()
    private let directory: String
    private let users: UserDirectory
    private let identity: IdentityService
    private let api: LocalService

    init() throws {
        var name = Array("/tmp/ringfort-store-users-XXXXXX".utf8CString)
        mkdtemp(&name)
        directory = String(decoding: name.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
        let (key, seconds) = (ClusterKey(secret: [1]), clock)
        users = try UserDirectory(
            store: UserStore(path: directory + "/users", clusterKey: key), clusterKey: key, now: 0)
        let signIns = SignInThrottle {
            seconds.beforeCheck.withLock { $0.take() }?()
            return Double(seconds.now)
        }
        identity = try IdentityService(
            path: database.path, keys: try FernetKeys(directory: "\(directory)/keys"),
            secrets: try FernetKeys(directory: "\(directory)/secrets"), ask: { _ in throw Fault.ending },
            storeUsers: users, signIns: signIns, now: { seconds.now })
        api = LocalService(identity.service) { _ in }
        try identity.bootstrap(password: "admin's", places: [])
        users.trust(identity.tokens)
        try add()
    }

    deinit {
        for place in ["keys", "secrets"] {
            for number in 0...4 { unlink("\(directory)/\(place)/\(number)") }
            rmdir("\(directory)/\(place)")
        }
        for file in ["users", "users.lock"] { unlink("\(directory)/\(file)") }
        rmdir(directory)
    }

    private var now: UInt64 { UInt64(clock.now) }

    private func edit(_ change: (inout UserFile, UInt64) throws(UserFile.Failure) -> Void) throws {
        clock.skip(2)
        let ticks = now * UserFile.ticksPerSecond
        try users.edit { file throws(UserFile.Failure) in try change(&file, ticks) }
        try identity.storeUsers.sync()
        clock.skip(2)
    }

    private func add() throws {
        try edit { (file, now) throws(UserFile.Failure) in
            try file.add(account: lab, name: bea, key: bytes("secret"), roles: [.admin, .resellerAdmin], now: now)
        }
    }

    @discardableResult
    private func ask(_ method: String, _ path: [String], _ body: JSONValue = .null) throws -> JSONValue? {
        try api.send(method, ["v3"] + path, body: body, as: .service("test", in: "admin"), requestID: "r").body
    }

    private func row() throws -> JSONValue? {
        try ask("GET", ["users"])?["users"]?.array?.first { $0["store_user"] != nil }
    }

    private func grantRole(_ name: String = "reader") throws {
        let role = try ask("GET", ["roles"])?["roles"]?.array?.first { $0["name"]?.string == name }
        let user = try row()
        let ids = [user, role].compactMap { $0?["id"]?.string }
        try #require(ids.count == 2)
        try ask("PUT", ["projects", "admin", "users", ids[0], "roles", ids[1]])
    }

    private func token(_ key: String = "secret", inProject: Bool = false) -> String? {
        let user: JSONValue = ["name": "lab:bea", "domain": ["id": "default"], "password": .string(key)]
        let proof: JSONValue = ["methods": ["password"], "password": ["user": user]]
        let scope: JSONValue = inProject ? ["project": ["id": "admin"]] : "unscoped"
        let reply = try? api.sendWithoutToken(
            "POST", ["v3", "auth", "tokens"], body: ["auth": ["identity": proof, "scope": scope]], from: nil)
        return reply?.headers.first { $0.name == "X-Subject-Token" }?.value
    }

    private func isValid(_ token: String) -> Bool { (try? identity.authentication.caller(token)) != nil }

    @Test func aNewKeyAndDisablingEndTokensForGood() throws {
        let first = try #require(token())
        #expect(isValid(first) && token("wrong") == nil && token(inProject: true) == nil)
        try edit { (file, now) throws(UserFile.Failure) in
            try file.setKey(account: lab, name: bea, key: bytes("new"), now: now)
        }
        let second = try #require(token("new"))
        #expect(!isValid(first) && token() == nil)
        for isDisabled in [true, false] {
            try edit { (file, now) throws(UserFile.Failure) in
                try UserLocks.setDisabled(isDisabled, account: lab, name: bea, in: &file, now: now)
            }
            #expect(!isValid(second) && (token("new") == nil) == isDisabled)
            #expect(((try? users.signer(bytes("lab:bea"), now: now)) == nil) == isDisabled)
        }
    }

    @Test func aProjectGivesItsRoleAndKeepsTheUsersPolicies() throws {
        try grantRole()
        try edit { (file, now) throws(UserFile.Failure) in
            try file.setPolicy(NamedPolicy(name: bytes("p"), document: bytes("{}")), account: lab, name: bea, now: now)
        }
        let text = try #require(token(inProject: true))
        let seen = try #require(users.verify(text.utf8, now: now))
        #expect(seen.storeUser == bytes("lab:bea") && seen.hasPolicies)
        #expect(!seen.isResellerAdmin && seen.ownedAccounts.isEmpty)
    }

    @Test func aLaterUserOfTheNameInheritsNothing() throws {
        try grantRole()
        try edit { (file, now) throws(UserFile.Failure) in try file.remove(account: lab, name: bea, now: now) }
        #expect(try row() == nil)
        try add()
        #expect(token() != nil && token(inProject: true) == nil)
    }

    @Test func aProjectsIAMUserCannotSignIn() throws {
        try edit { (file, now) throws(UserFile.Failure) in
            try file.change(lab, bea, now: now) { user throws(UserFile.Failure) in user.isOfProject = true }
        }
        #expect(token() == nil)
    }

    @Test func aLocalUserCannotTakeTheName() throws {
        let other = try ask("POST", ["users"], ["user": ["name": "lab:carl"]])?["user"]?["id"]?.string ?? ""
        for (method, path) in [("POST", ["users"]), ("PATCH", ["users", other])] {
            let fault = #expect(throws: Fault.self) { try ask(method, path, ["user": ["name": "lab:bea"]]) }
            #expect(fault?.status == 409)
        }
    }

    @Test func hashesAreEncryptedAlsoThoseOfAnEarlierRelease() throws {
        func stored() throws -> String {
            try identity.database.read { try $0.row("SELECT password FROM user WHERE name = 'admin'") }?.text(
                "password") ?? ""
        }
        #expect(try !stored().contains("scrypt") && identity.hashes.isRight("admin's", for: stored()))
        let plain = try Password.hash("old", cost: 8)
        _ = try identity.database.write {
            try $0.run("UPDATE user SET password = ? WHERE name = 'admin'", [.text(plain)])
        }
        #expect(identity.hashes.isRight("old", for: plain))
        while try !identity.hashes.encryptPlain(in: identity.database) {}
        #expect(try !stored().contains("scrypt") && identity.hashes.isRight("old", for: stored()))
        #expect(try !identity.hashes.isRight("new", for: stored()) && !identity.hashes.isRight("", for: nil))
    }

    @Test(arguments: [false, true], [false, true])
    func aHashThatIsEncryptedWhileItIsCheckedStillCounts(changesPassword: Bool, isReplaced: Bool) throws {
        let id = try ask("POST", ["users"], ["user": ["name": "carl"]])?["user"]?["id"]?.string ?? ""
        let (database, hashes) = (identity.database, identity.hashes)
        let store: @Sendable (String) throws -> Void = { password in
            let plain = try Password.hash(password, cost: 8)
            _ = try database.write {
                try $0.run("UPDATE user SET password = ? WHERE id = ?", [.text(plain), .text(id)])
            }
        }
        try store("old")
        clock.beforeCheck.withLock {
            $0 = {
                #expect(throws: Never.self) {
                    if isReplaced { try store("other") }
                    while try !hashes.encryptPlain(in: database) {}
                }
            }
        }
        let proof: JSONValue = ["methods": ["password"], "password": ["user": ["id": .string(id), "password": "old"]]]
        let change: JSONValue = ["user": ["original_password": "old", "password": "new"]]
        let reply = try? api.sendWithoutToken(
            "POST", changesPassword ? ["v3", "users", id, "password"] : ["v3", "auth", "tokens"],
            body: changesPassword ? change : ["auth": ["identity": proof, "scope": "unscoped"]], from: nil)
        #expect(clock.beforeCheck.withLock { $0 == nil })
        #expect((reply == nil) == isReplaced)
    }

    @Test func aDeletedUsersLinkKeysEnd() throws {
        let makers = LinkKeyMakers(users: identity.storeUsers)
        let id = try ask("POST", ["users"], ["user": ["name": "carl"]])?["user"]?["id"]?.string ?? ""
        var key = LinkKey(bytes("k"), account: bytes("AUTH_admin"), container: [])
        try makers.endKeysOfDeletedUsers()
        key.note = users.note(for: key, madeBy: CredentialChain(["token/1", "user/\(id)"]), namesMaker: true, now: now)
        try makers.endKeysOfDeletedUsers()
        #expect(users.check(key, now: now).isValid)
        try ask("DELETE", ["users", id])
        try makers.endKeysOfDeletedUsers()
        #expect(!users.check(key, now: now).isValid)
    }

    @Test func anOutdatedNodeUndoesNothing() throws {
        let outdated = try #require(users.users(now: now) { StorePeople($0).all.first })
        try edit { (file, now) throws(UserFile.Failure) in
            try UserLocks.setDisabled(true, account: lab, name: bea, in: &file, now: now)
        }
        try identity.database.write { try StoreUserCopy.apply(.put(outdated), $0, now: clock.now) }
        #expect(try row()?["enabled"]?.bool == false)
    }

    @Test func theLastAdministratorIsRecognizedAndMissed() throws {
        let admin = try #require(try ask("GET", ["users"])?["users"]?.array?.first { $0["name"]?.string == "admin" })
        let id = try #require(admin["id"]?.string)
        func isLast(_ loss: JSONValue) throws -> Bool {
            try identity.storeUsers.checkLockOut(loss)["is_last"]?.bool == true
        }
        func findings() -> [String] { identity.healthChecks.flatMap { $0.run().findings.map(\.check) } }
        #expect(try isLast(["user": .string(id)]) && isLast(["domain": "default"]))
        #expect(try isLast(["project": "admin"]) && !isLast(["project": "other"]) && !isLast([:]))
        try edit { (file, now) throws(UserFile.Failure) in
            try UserLocks.setPending(true, of: "admin", in: &file, now: now)
        }
        #expect(findings() == ["user-not-disabled"])
        try ask("PATCH", ["users", id], ["user": ["enabled": false]])
        #expect(findings().contains("no-administrator"))

        try grantRole("admin")
        let other = try row()?["id"] ?? .null
        #expect(try isLast(["user": other]) && isLast(["project": "admin"]) && !isLast(["user": .string(id)]))
        #expect(!findings().contains("no-administrator"))
    }

    @Test func aLockFromAStoppedNodeIsCarriedOut() throws {
        try grantRole("admin")
        try edit { (file, now) throws(UserFile.Failure) in
            for name in ["admin", "nobody"] { try UserLocks.setPending(true, of: name, in: &file, now: now) }
        }
        let admin = try ask("GET", ["users"])?["users"]?.array?.first { $0["name"]?.string == "admin" }
        let pending = users.users(now: now) { UserLocks.pending(in: $0) }
        #expect(admin?["enabled"]?.bool == false && pending == ["nobody"])
    }

    @Test func aLoginsSessionEndsOnlyWithItsSecret() throws {
        let person = try #require(users.users(now: now) { StorePeople($0).all.first })
        let session = try #require(try users.beginLogin(of: person, now: now))
        for secret in [bytes("wrong"), session.secret] {
            let isEnded = try users.endLogin(accessKey: session.accessKey, secret: secret, token: session.token, now: 1)
            let signer = try? users.signer(session.accessKey, token: session.token, now: now)
            #expect(isEnded == (secret == session.secret) && (signer == nil) == isEnded)
        }
    }
}
