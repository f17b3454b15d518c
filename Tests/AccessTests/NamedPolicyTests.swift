import Testing

@testable import Access

@Suite struct NamedPolicyTests {
    private let clusterKey = ClusterKey(secret: Array("cluster".utf8))
    private let account = Array("test".utf8)
    private let name = Array("tester".utf8)

    private func file() throws -> UserFile {
        var users = UserFile(clusterKey: clusterKey)
        try users.add(account: account, name: name, key: Array("own".utf8), roles: [], now: 100)
        return users
    }

    private func policy(_ name: String, _ document: String = "{}") -> NamedPolicy {
        NamedPolicy(name: Array(name.utf8), document: Array(document.utf8))
    }

    @Test func policiesAreSealedAndComeBack() throws {
        var users = try file()
        try users.setPolicy(policy("a"), account: account, name: name, now: 200)
        try users.setPolicy(policy("b"), account: account, name: name, now: 300)
        try users.setPolicy(policy("a", "{\n}"), account: account, name: name, now: 400)
        let text = users.serialized()
        #expect(!String(decoding: text, as: UTF8.self).contains("policy"))
        var read = try UserFile(parsing: text, clusterKey: clusterKey)
        #expect(try read.user(account, name).policies == [policy("a", "{\n}"), policy("b")])
        for name in ["a", "b"] {
            try read.removePolicy(Array(name.utf8), account: account, name: self.name, now: 500)
        }
        #expect(throws: UserFile.Failure.noSuchPolicy) {
            try read.removePolicy(Array("a".utf8), account: account, name: name, now: 500)
        }
    }

    @Test func namesAndSizesHaveLimits() throws {
        var users = try file()
        for name in ["", "a b", "a\nb", "a/b", String(repeating: "a", count: 129)] {
            #expect(throws: UserFile.Failure.badPolicy) {
                try users.setPolicy(policy(name), account: account, name: self.name, now: 200)
            }
        }
        let half = String(repeating: "x", count: NamedPolicy.limit / 2)
        try users.setPolicy(policy("a", half), account: account, name: name, now: 200)
        try users.setPolicy(policy("b", half), account: account, name: name, now: 200)
        #expect(throws: UserFile.Failure.tooManyPolicies) {
            try users.setPolicy(policy("c"), account: account, name: name, now: 200)
        }
    }

    @Test func whoGetsAnotherNameKeepsWhatHeHas() throws {
        var users = try file()
        try users.setPolicy(policy("a"), account: account, name: name, now: 200)
        try users.setPath(Array("/cats/".utf8), account: account, name: name, now: 200)
        let pair = try users.addAccessKey(account: account, name: name, now: 200)
        let before = try users.user(account, name)
        var other = users
        let new = Array("new".utf8)
        try users.rename(account: account, name: name, to: new, now: 300)
        // Another node hears it in whatever order.
        try other.merge(users.page(differingFrom: other.digests, after: [], limit: 1 << 20).lines)
        for users in [users, other] {
            let renamed = try users.user(account, new)
            #expect((renamed.id, renamed.policies, renamed.path) == (before.id, before.policies, before.path))
            #expect(users.signer(pair.id)?.user.name == new)
            #expect(throws: UserFile.Failure.noSuchUser) { try users.user(account, name) }
        }
        try users.add(account: account, name: name, key: [65], roles: [], now: 400)
        #expect(try users.user(account, name).id != before.id)
    }

    @Test func aKeyThatRestsSignsNothing() throws {
        var users = try file()
        let pair = try users.addAccessKey(account: account, name: name, now: 200)
        try users.setAccessKey(pair.id, isActive: false, account: account, name: name, now: 300)
        let read = try UserFile(parsing: users.serialized(), clusterKey: clusterKey)
        #expect(read.signer(pair.id) == nil)
        #expect(try read.user(account, name).accessKeys.map(\.isActive) == [false])
        try users.setAccessKey(pair.id, isActive: true, account: account, name: name, now: 400)
        #expect(users.signer(pair.id)?.secret == pair.secret)
    }
}
