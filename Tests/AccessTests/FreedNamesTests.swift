import Testing

@testable import Access

@Suite struct FreedNamesTests {
    private let key = ClusterKey(secret: [1])
    private let account = Array("a".utf8)
    private let later = 2 * FreedNames.minAge

    private func name(_ number: Int) -> [UInt8] { Array("u\(number)".utf8) }

    /// 300 users, and the same after the removal of the first 200.
    private func files() throws -> (old: UserFile, new: UserFile) {
        var users = UserFile(clusterKey: key)
        for number in 0..<300 { try users.add(account: account, name: name(number), key: [65], roles: [], now: 10) }
        let old = users
        for number in 0..<200 { try users.remove(account: account, name: name(number), now: 20) }
        return (old, users)
    }

    private func free(_ users: inout UserFile, others: [[UInt64]] = [], now: UInt64) throws {
        for bucket in 0..<UserFile.bucketCount { try users.freeNames(inBucket: bucket, others: others, now: now) }
    }

    private func pull(_ users: inout UserFile, from other: UserFile) throws {
        let page = other.page(differingFrom: users.digestsWithHistory, after: [], limit: .max)
        try users.merge(page.lines)
    }

    @Test func aRestoredFileRevivesNobody() throws {
        var (old, users) = try files()
        try free(&users, now: later)
        #expect(users.index.accounts[account]?.names == 100)
        users = try UserFile(parsing: users.serialized(), clusterKey: key)
        try pull(&users, from: old)
        #expect(users.list.count == 100)
        try pull(&old, from: users)
        #expect(old.serialized() == users.serialized())
        #expect(old.accountsWithPrincipals == [account])
    }

    @Test func changesByASlowClockStillCount() throws {
        var users = try files().new
        var other = users
        try free(&users, now: later)
        try other.remove(account: account, name: name(250), now: 1)
        try other.add(account: account, name: name(300), key: [67], roles: [], now: 1)
        try users.add(account: account, name: name(0), key: [66], roles: [], now: 1)
        try pull(&users, from: other)
        try pull(&other, from: users)
        #expect(other.serialized() == users.serialized())
        #expect(users[Array("a:u250".utf8)] == nil)
        #expect(users[Array("a:u300".utf8)]?.key == [67])
        #expect(other[Array("a:u0".utf8)]?.key == [66])
    }

    @Test func usersThatASlowClockAddsHaveTheirOwnIDs() throws {
        var users = try files().new
        for number in 300..<400 { try users.add(account: account, name: name(number), key: [65], roles: [], now: 1) }
        let added = try (300..<400).map { try users.user(account, name($0)) }.filter { $0.created > 20 }
        #expect(added.count > UserFile.bucketCount)
        #expect(Set(added.map(\.id)).count == added.count)
    }

    @Test func nothingIsFreedEarlyOrWithoutEveryNode() throws {
        var (old, users) = try files()
        let before = users.digests
        try free(&users, now: FreedNames.minAge)
        try free(&users, others: [before, []], now: later)
        try free(&users, others: [old.digests], now: later)
        #expect(users.digests == before)
        try pull(&old, from: users)
        try free(&users, others: [old.digests], now: later)
        #expect(users.digests != before)
    }

    @Test func theTombstoneOfADeniedUserWaitsForWorkers() throws {
        var users = try files().new
        let denial = Array(#"{"Statement":{"Effect":"Deny","Action":"*","Resource":"*"}}"#.utf8)
        try users.setPolicy(NamedPolicy(name: [65], document: denial), account: account, name: name(250), now: 11)
        try users.remove(account: account, name: name(250), now: 12)
        try free(&users, now: later)
        #expect(users.wasRemovedWithDenials(Array("a:u250".utf8)))
        try free(&users, now: later + FreedNames.minAgeWithDenials)
        #expect(users.index.accounts[account]?.names == 99)
    }

    @Test func theTombstoneOfMinIOsRootStays() throws {
        var users = try files().new
        try users.add(account: MinIORootUser.account, name: MinIORootUser.name, key: [65], roles: [], now: 11)
        try users.remove(account: MinIORootUser.account, name: MinIORootUser.name, now: 12)
        try free(&users, now: later)
        #expect(users.hasHadMinIORoot)
    }

    @Test func theTombstoneOfAnAttachedPolicyStays() throws {
        var users = try files().new
        try users.add(.policy, account: account, name: [80], key: [65], roles: [], now: 10)
        try users.change(account, name(250), now: 11) { $0.attachedCustom = [[80]] }
        try users.remove(account: account, name: PrincipalKind.policy.name([80]), now: 12)
        try free(&users, now: later)
        #expect(users.policies(of: try users.user(account, name(250))).isEmpty)
    }
}
