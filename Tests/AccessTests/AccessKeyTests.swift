import Testing

@testable import Access

struct AccessKeyTests {
    private let clusterKey = ClusterKey(secret: Array("cluster".utf8))
    private let account = Array("test".utf8)
    private let name = Array("tester".utf8)

    private func file() throws -> UserFile {
        var users = UserFile(clusterKey: clusterKey)
        try users.add(account: account, name: name, key: Array("own".utf8), roles: .admin, now: 100)
        return users
    }

    @Test func aPairIsAsGoodAsTheUsersOwnKey() throws {
        var users = try file()
        let before = try users.user(account, name)
        let pairs = try (0..<2).map { try users.addAccessKey(account: account, name: name, now: 200 + $0) }
        let read = try UserFile(parsing: users.serialized(), clusterKey: clusterKey)
        for users in [users, read] {
            #expect(users.signer(Array("test:tester".utf8))?.secret == Array("own".utf8))
            for pair in pairs {
                let signer = try #require(users.signer(pair.id))
                #expect((signer.secret, signer.user.name) == (pair.secret, name))
            }
            // Tokens are still good.
            #expect(try users.user(account, name).generation == before.generation)
        }
        #expect(!String(decoding: users.serialized(), as: UTF8.self).contains("RFAK"))
        try users.removeAccessKey(pairs[0].id, account: account, name: name, now: 300)
        #expect(users.signer(pairs[0].id) == nil)
        #expect(users.signer(pairs[1].id) != nil)
        #expect(throws: UserFile.Failure.noSuchAccessKey) {
            try users.removeAccessKey(pairs[0].id, account: account, name: name, now: 300)
        }
    }

    @Test func pairsGoWithTheirUser() throws {
        var users = try file()
        let pair = try users.addAccessKey(account: account, name: name, now: 200)
        try users.remove(account: account, name: name, now: 300)
        try users.add(account: account, name: name, key: Array("new".utf8), roles: .admin, now: 400)
        #expect(users.signer(pair.id) == nil)
        // As every node hears it, whatever it knew.
        var other = try file()
        try other.merge(users.page(differingFrom: other.digests, after: [], limit: 1 << 20).lines)
        #expect(other.signer(pair.id) == nil)
    }

    @Test func aUserHasEightPairsAtMost() throws {
        var users = try file()
        let pairs = try (0..<8).map { try users.addAccessKey(account: account, name: name, now: 200 + $0) }
        #expect(throws: UserFile.Failure.tooManyAccessKeys) {
            try users.addAccessKey(account: account, name: name, now: 300)
        }
        for pair in pairs { try users.removeAccessKey(pair.id, account: account, name: name, now: 400) }
        #expect(try users.user(account, name).accessKeys.isEmpty)
    }

    @Test func whatIsNoPairIsRefused() {
        for text in ["", "RFAKABCDEFGHIJKLMNOP secret", "AKIAABCDEFGHIJKLMNOP secret 1", "RFAKABC secret 1"] {
            #expect(AccessKey(Array(text.utf8)) == nil)
        }
    }
}
