import Testing

@testable import Access

@Suite struct SiteIdentitiesTests {
    private let east: SimulatedSite, west: SimulatedSite
    private let project = String(repeating: "ab", count: 16)
    private let key = Array("key".utf8)

    init() throws {
        east = try SimulatedSite("east", clock: 170_000_000_000_000)
        west = try SimulatedSite("west", clock: 170_000_000_000_000)
    }

    private func cloud(keys: [[UInt8]], isEnabled: Bool = true, in other: String? = nil) -> SiteIdentities.Own {
        let project = other ?? project
        var own = SiteIdentities.Own()
        own.projects[project] = isEnabled
        for key in keys {
            var identity = Identity(
                user: Array("bea".utf8), ownedAccounts: [], groups: [], memberships: [], isResellerAdmin: false,
                isService: false)
            identity.accountOfGroups = StorageAccount.name(of: project.utf8)
            identity.credential = CredentialChain([CredentialChain.id(ofIdentityKey: key), "user/bea"])
            own.keyPairs[key] = IdentityAnswer(identity: identity, secret: [1], expiry: 100)
        }
        return own
    }

    @discardableResult
    private func publish(_ own: SiteIdentities.Own, at site: SimulatedSite) throws -> [String] {
        site.clock += 100_000
        let now = site.clock
        return try SiteIdentities.publish(own, to: &site.users, now: now)
    }

    private func works(at site: SimulatedSite, now: UInt64 = 0) -> Bool {
        SiteIdentities(site.users).signer(key, now: now) != nil
    }

    @Test func aKeyPairFollowsItsIdentityService() async throws {
        let states = [
            (cloud(keys: [key]), true), (cloud(keys: []), false), (cloud(keys: [key]), true),
            (cloud(keys: [key], isEnabled: false), false), (cloud(keys: [key]), true),
        ]
        for (own, isValid) in states {
            try publish(own, at: east)
            #expect(try await east.settle(with: west) == [])
            #expect(works(at: west) == isValid && !works(at: west, now: 100))
            #expect(west.users.isSuspendedAtAnySite(Array(project.utf8)) == (own.projects[project] == false))
            // At its own site, only the identity service decides.
            #expect(!works(at: east))
            let digests = east.users.digests
            try publish(own, at: east)
            #expect(east.users.digests == digests && east.differences(from: west) == [])
        }
    }

    @Test func aRecoveredCloudDecidesAboutTheLostOnesKeys() async throws {
        try publish(cloud(keys: [key]), at: east)
        try await east.settle(with: west)
        let recovered = try SimulatedSite("north", clock: east.clock)
        try await recovered.settle(with: west)
        for (keys, isValid) in [([key], true), ([], false)] {
            try publish(cloud(keys: keys), at: recovered)
            try await recovered.settle(with: west)
            #expect(works(at: west) == isValid && !works(at: recovered))
        }
    }

    @Test func aPairOfTheFirstProjectThatWasDeletedAfterARecoveryStaysSo() async throws {
        try publish(cloud(keys: [key], in: "admin"), at: east)
        try await east.settle(with: west)
        #expect(works(at: west))
        let recovered = try SimulatedSite("north", clock: east.clock)
        var copy = UserFile(clusterKey: ClusterKey(secret: [1]))
        try east.users.exportEntries { try copy.insertExported($0) }
        var adoption = UserAdoption(of: copy, renamed: [:], accounts: nil, now: recovered.now())
        try adoption.apply(to: &recovered.users)
        #expect(adoption.counts == [:])
        try await recovered.settle(with: west)
        #expect(!works(at: west) && !works(at: recovered))
        try publish(cloud(keys: [key], in: "admin"), at: recovered)
        try await recovered.settle(with: west)
        #expect(works(at: west))
    }

    @Test func aNamesakeOfAKeyPairIsNamedAndLeavesNoTrace() async throws {
        let other = String(repeating: "cd", count: 16)
        try publish(cloud(keys: [key]), at: east)
        try await east.settle(with: west)
        #expect(try publish(cloud(keys: [key], in: other), at: west).map { $0.contains("same access key") } == [true])
        #expect(try publish(cloud(keys: [], in: other), at: west) == [] && works(at: west))
    }

    @Test func keyPairsBeyondTheirShareAreNamedAndPushNoneOut() async throws {
        east.users.capacity.names = 25
        try publish(cloud(keys: [key]), at: east)
        let skipped = try publish(cloud(keys: [key] + (0..<10).map { Array("other\($0)".utf8) }), at: east)
        #expect(skipped.count == 7 && skipped.allSatisfy { $0.hasSuffix("(the users file has no room)") })
        try await east.settle(with: west)
        #expect(works(at: west) && SiteIdentities(west.users).keyPairs.count == 4)
    }
}
