import Glibc
import Testing

@testable import Access

struct AccessKeyTermsTests {
    private let clusterKey = ClusterKey(secret: Array("cluster".utf8))
    private let account = Array("lab".utf8)
    private let name = Array("ann".utf8)
    private let secret = Array("with a\nline break".utf8)

    private func add(_ id: String, _ terms: AccessKeyTerms, to users: inout UserFile) throws(UserFile.Failure) {
        if users.isEmpty { try users.add(account: account, name: name, key: Array("own".utf8), roles: [], now: 1) }
        let user = try users.user(account, name)
        try ChosenKeys.add(
            id: EscapedName.encode(Array(id.utf8)), secret: secret, terms: terms, to: user, maker: nil, in: &users,
            now: 2)
    }

    @Test(arguments: ["plain", "jörg!", "a b:c/d%", ".hidden", "a=b", "a=41"])
    func aKeyOfAnyNameIsStoredAndSigns(id: String) throws {
        var users = UserFile(clusterKey: clusterKey)
        var terms = AccessKeyTerms()
        terms.expiry = 50
        terms.policy = Array("{ }".utf8)
        terms.description = Array("for backups".utf8)
        try add(id, terms, to: &users)
        let read = try UserFile(parsing: users.serialized(), clusterKey: clusterKey)
        let stored = ChosenKeys.storedID(Array(id.utf8), in: read)
        #expect(read.signer(stored)?.secret == secret)
        #expect(ChosenKeys.holder(of: stored, in: read)?.accessKeys.first?.terms == terms)
        #expect(EscapedName.decode(stored) == Array(id.utf8))
    }

    @Test func aKeyCannotPassForAnotherCredential() throws {
        var users = UserFile(clusterKey: clusterKey)
        try add("taken", AccessKeyTerms(), to: &users)
        try users.markRevoked("revoked", now: 3)
        for id in ["taken", "revoked", "lab:ann", "AUTH_new", "RFPKAAAAAAAAAAAAAAAA", "ab", "a,b", " ab", "a\nb"] {
            #expect(
                ChosenKeys.problem(id: EscapedName.encode(Array(id.utf8)), secret: secret, in: users) != nil, "\(id)")
        }
    }

    @Test func theyHaveALimitOfTheirOwn() throws {
        var users = UserFile(clusterKey: clusterKey)
        for number in 0..<AccessKeyTerms.maxKeys { try add("key\(number)", AccessKeyTerms(), to: &users) }
        #expect(throws: UserFile.Failure.self) { try add("more", AccessKeyTerms(), to: &users) }
        let plain = try users.addAccessKey(account: account, name: name, now: 3)
        #expect(try UserFile(parsing: users.serialized(), clusterKey: clusterKey).signer(plain.id) != nil)
    }

    @Test func aKeyAndItsSessionsFollowItsTerms() throws {
        var template = Array("/tmp/ringfort-terms-XXXXXX".utf8CString)
        let made = template.withUnsafeMutableBufferPointer { mkdtemp($0.baseAddress!).map { String(cString: $0) } }
        let directory = try #require(made)
        defer {
            for suffix in ["", ".lock"] { unlink(directory + "/users" + suffix) }
            rmdir(directory)
        }
        let store = UserStore(path: directory + "/users", clusterKey: clusterKey)
        try store.edit { file throws(UserFile.Failure) in try add("a/b", AccessKeyTerms(), to: &file) }
        let (users, id) = (try UserDirectory(store: store, clusterKey: clusterKey, now: 10), Array("a/b".utf8))
        let session = try users.beginSession(
            as: users.signer(id, now: 10), name: [], policy: [], lifetime: 900, now: 10)
        func sessionWorks(at now: UInt64) -> Bool {
            (try? users.signer(session.accessKey, token: session.token, now: now)) != nil
        }
        #expect(sessionWorks(at: 20))

        let policy = Array("{}".utf8)
        try users.edit { file throws(UserFile.Failure) in
            let user = try file.user(account, name)
            try ChosenKeys.change(EscapedName.encode(id), of: user, maker: nil, in: &file, now: 3) { key in
                key.terms?.policy = policy
                key.terms?.expiry = 50
            }
        }
        #expect(try users.signer(id, now: 49).sessionPolicies == [policy])
        #expect(throws: Signer.Failure.unknownKey) { try users.signer(id, now: 50) }
        #expect(!sessionWorks(at: 20))
    }
}
