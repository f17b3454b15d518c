import Access
import Foundation
import StorageWire
import Testing

@testable import Proxy

@Suite struct SiteLinkTests {
    private let east: SimulatedSite, west: SimulatedSite
    private let account = SimulatedSite.account
    private let ann = Array("ann".utf8)

    init() throws {
        east = try SimulatedSite("east", clock: 170_000_000_000_000)
        // An hour ahead.
        west = try SimulatedSite("west", clock: 170_000_360_000_000)
    }

    private func policy(_ statements: String...) -> String { policy(statements) }

    private func policy(_ statements: [String]) -> String {
        let list = statements.map { statement in
            let words = statement.split(separator: " ")
            return
                #"{"Effect":"\#(words[0])","Principal":"*","Action":"s3:\#(words[1])","Resource":"arn:aws:s3:::albums/*"}"#
        }
        return #"{"Version":"2012-10-17","Statement":[\#(list.joined(separator: ","))]}"#
    }

    private func addAnn(at site: SimulatedSite) throws {
        try site.users.add(account: account, name: ann, key: Array("password".utf8), roles: [], now: site.now())
    }

    /// The items that stay at their site, and those that only objects have.
    private static let unshared = """
        replication replication-starts replication-peers inventory inventory-days snapshot-schedules snapshots \
        snapshot-space snapshots-copied base fill unlisted generation closed transfer recovering awaiting-keys \
        held- former-ids encrypted-since site-id site-link site-peer site-token site-compared site-sent
        conversion conversion-request migrated body-policy moved-policy
        arrival changes checksum completed-as completer completing deleting event expiry import initiator legal-hold \
        owner pointer redirect removed-marker renamed replaces replica-origin retention source-key source-version
        """

    /// If this fails, decide whether linked sites share the new item: `SiteSettings.shared`, or the list above.
    @Test func everyItemIsSharedOrStays() throws {
        let root = (0..<4).reduce(URL(filePath: #filePath)) { url, _ in url.deletingLastPathComponent() }
        var names: Set<String> = []
        for module in ["Proxy", "StorageWire"] {
            let folder = root.appending(path: "Sources/\(module)")
            for path in try FileManager.default.subpathsOfDirectory(atPath: folder.path) where path.hasSuffix(".swift")
            {
                let pieces = try String(contentsOf: folder.appending(path: path), encoding: .utf8).components(
                    separatedBy: "\"s3-")
                names.formUnion(
                    pieces.dropFirst().map { String($0.prefix { $0 != "\"" }) }.filter { !$0.contains("\\") })
            }
        }
        let unshared = Set(Self.unshared.split(whereSeparator: \.isWhitespace).map(String.init))
        #expect(names.filter { !SiteSettings.isShared(Array("s3-\($0)".utf8)) }.symmetricDifference(unshared) == [])
        let authors = RuleKind.allCases.filter { SiteSettings.isShared($0.authorsItem) }
        #expect(Set(authors) == [.lifecycle, .logging])
    }

    @Test func concurrentSettingsKeepWhatRestricts() async throws {
        func rules(_ days: Int...) -> String {
            let all = days.map { "<Rule><ID>\($0)</ID><Expiration><Days>\($0)</Days></Expiration></Rule>" }
            return "<LifecycleConfiguration>\(all.joined())</LifecycleConfiguration>"
        }
        east.set("s3-policy", to: policy("Allow GetObject", "Allow PutObject"))
        try await east.settle(with: west)
        let changes = [
            (
                "s3-policy", policy("Allow GetObject", "Deny DeleteObject"),
                policy("Allow GetObject", "Allow PutObject", "Allow *")
            ),
            ("X-Container-Meta-Quota-Bytes", "10", "200"), ("s3-tags", "a=1", "a=2"),
            ("s3-lifecycle", rules(9, 3650), rules(9, 10)),
        ]
        for (name, one, other) in changes {
            east.set(name, to: one)
            west.set(name, to: other)
        }
        try await east.settle(with: west)
        #expect(east.settings == west.settings)
        #expect(west.setting("s3-policy")?.filter { $0 != " " } == policy("Allow GetObject", "Deny DeleteObject"))
        #expect(west.setting("X-Container-Meta-Quota-Bytes") == "10" && east.setting("s3-tags") == "a=2")
        #expect(west.setting("s3-lifecycle")?.components(separatedBy: "<Days>").dropFirst().map { $0.first } == ["9"])
        // The site whose clock is behind can change it again.
        east.set("s3-tags", to: "a=3")
        try await east.settle(with: west)
        #expect(west.setting("s3-tags") == "a=3")
    }

    @Test func aRestoredSiteRevokesWhatItHadNotSentAtItsBackup() async throws {
        try addAnn(at: east)
        try await east.settle(with: west)
        var now = east.now()
        let revoked = try east.users.addAccessKey(account: account, name: ann, now: now).id
        east.set("X-Container-Read", to: "bob")
        let backup = east.contents
        now = east.now()
        let kept = try east.users.addAccessKey(account: account, name: ann, now: now).id
        try await east.settle(with: west)
        east.contents = backup
        try east.users.removeAccessKey(revoked, account: account, name: ann, now: east.now())
        east.set("X-Container-Read", to: "")
        try await east.settle(with: west)
        for site in [east, west] {
            #expect(site.users.signer(revoked) == nil && site.users.signer(kept) != nil)
            #expect(site.setting("X-Container-Read") == nil)
        }
    }

    /// The backup is from before the link or after it, with the link's ledger or without.
    @Test(arguments: [(false, 1), (false, 70), (true, 1), (true, 70)], [false, true])
    func editingARestoredUserKeepsTheirDenials(backup: (isLinked: Bool, edits: Int), hasLedger: Bool) async throws {
        func edit(_ change: (inout UserFile, UInt64) throws -> Void) rethrows {
            east.clock += 10_000
            let now = east.clock
            try change(&east.users, now)
        }
        func set(_ name: String, _ statements: String..., of owner: [UInt8]) throws {
            let document = Array(policy(statements).utf8)
            try edit {
                try $0.setPolicy(
                    .init(name: Array(name.utf8), document: document), account: account, name: owner, now: $1)
            }
        }
        if !backup.isLinked {
            east.users = UserFile(clusterKey: ClusterKey(secret: Array("east".utf8)))
            east.contents.nodes[1] = east.users
        }
        try addAnn(at: east)
        try set("mixed", "Allow GetObject", of: ann)
        if backup.isLinked { try await east.settle(with: west) }
        let saved = east.contents
        try edit { try $0.add(.group, account: account, name: ann, key: Array("random".utf8), roles: [], now: $1) }
        let group = try #require(east.users.principal(.group, ann, of: account))
        try set("denial", "Deny PutObject", of: group.name)
        try set("denial", "Deny DeleteObject", of: ann)
        try set("mixed", "Allow GetObject", "Deny PutObjectAcl", of: ann)
        try edit { try $0.change(account, ann, now: $1) { $0.groups = [group.id] } }
        try edit { try $0.setSiteHorizon(0, now: $1) }
        try await east.settle(with: west)

        if hasLedger { east.contents = saved } else { east.contents.nodes = saved.nodes }
        for number in 0..<backup.edits {
            try edit { try $0.setPath(Array("/\(number)/".utf8), account: account, name: ann, now: $1) }
        }
        #expect(try await east.settle(with: west) == [])
        for site in [east, west] {
            let policies = site.users.policies(of: try site.users.user(account, ann))
            #expect(policies.count { NamedPolicy.mentionsDenial($0.document) } == 3)
        }
        // A client can still remove them, also before many other edits.
        try edit { try $0.change(account, ann, now: $1) { ($0.groups, $0.policies) = ([], []) } }
        for number in 0..<backup.edits {
            try edit { try $0.setPath(Array("/later\(number)/".utf8), account: account, name: ann, now: $1) }
        }
        try await east.settle(with: west)
        #expect(west.users.policies(of: try west.users.user(account, ann)) == [])
    }

    @Test func namesakesStayApartUntilOneIsDeleted() async throws {
        for site in [east, west] { try addAnn(at: site) }
        let keys = try [east, west].map { site in
            let now = site.now()
            return try site.users.addAccessKey(account: account, name: ann, now: now).id
        }
        #expect(try await east.settle(with: west).count == 2)
        #expect(east.users.signer(keys[1]) == nil && west.users.signer(keys[0]) == nil)
        try west.users.remove(account: account, name: ann, now: west.now())
        #expect(try await east.settle(with: west) == [])
        #expect(
            west.users.signer(keys[0]) != nil && west.users.signer(keys[1]) == nil && east.users.signer(keys[1]) == nil)
    }

    @Test func aUserIsDeniedEverythingUntilTheirGroupHasArrived() async throws {
        try addAnn(at: east)
        try east.users.add(.group, account: account, name: ann, key: Array("random".utf8), roles: [], now: east.now())
        let group = try #require(east.users.principal(.group, ann, of: account))
        try east.users.change(account, ann, now: east.now()) { $0.groups = [group.id] }
        let name = try #require(east.differences(from: west).last)
        #expect(try await west.step(name, merging: east.step(name).record).problem != nil)
        #expect(try west.users.user(account, ann).policies.map(\.document) == [CommonPolicy.denyingAll])
        try await west.settle(with: east)
        for site in [east, west] {
            let user = try site.users.user(account, ann)
            #expect(user.policies == [] && site.users.groups(of: user).count == 1)
        }
    }

    @Test func administratorsShareTheirKeysAndKeepTheirPasswords() async throws {
        let admin = Array("admin".utf8)
        var keys: [[UInt8]] = []
        for (site, password) in [(east, "one"), (west, "two")] {
            let now = site.now()
            try site.users.add(account: admin, name: admin, key: Array(password.utf8), roles: .admin, now: now)
            keys.append(try site.users.addAccessKey(account: admin, name: admin, now: now).id)
        }
        #expect(
            SiteClaims(east.users).holders["user admin:admin"] == SiteClaims(west.users).holders["user admin:admin"])
        #expect(try await east.settle(with: west) == [])
        #expect(east.users.signer(keys[1])?.user.key == Array("one".utf8))
        #expect(west.users.signer(keys[0])?.user.key == Array("two".utf8))
        let now = east.now()
        try UserLocks.setDisabled(true, account: admin, name: admin, in: &east.users, now: now)
        try east.users.markRevoked("RFAKLOST", now: now)
        try await east.settle(with: west)
        #expect(try UserLocks.isDisabled(west.users.user(admin, admin), in: west.users))
        #expect(west.users.revocationTime(of: "RFAKLOST") != nil && east.differences(from: west) == [])
    }

    @Test func aRemovalIsNotFreedBeforeTheOtherSiteKnowsIt() throws {
        try addAnn(at: east)
        try east.users.setSiteHorizon(east.clock, now: east.now())
        try east.users.remove(account: account, name: ann, now: east.now())
        let later = east.clock + 86_400 * UserFile.ticksPerSecond
        func freesAny() throws -> Bool {
            try (0..<UserFile.bucketCount).contains { try east.users.freeNames(inBucket: $0, others: [], now: later) }
        }
        #expect(try !freesAny())
        try east.users.setSiteHorizon(later, now: later)
        #expect(try freesAny())
    }

    @Test func aTokenOpensOneSiteForAnHour() throws {
        let issuer = SiteSecret(issuingWith: ClusterKey(secret: Array("east".utf8)))
        let token = try issuer.issueToken(now: 1000)
        #expect(SiteSecret(text: token.text) == token && issuer.token(id: token.id, now: 4599) == token)
        #expect(issuer.token(id: token.id, now: 4600) == nil)
        #expect(SiteSecret(issuingWith: ClusterKey(secret: ann)).token(id: token.id, now: 1000) != token)
        let body = try token.encrypt(["secret"], context: [1])
        #expect(try token.decrypt(body, context: [1]) == ["secret"])
        #expect(throws: CryptographyError.openingFailed) { try token.decrypt(body, context: [2]) as [String] }
    }
}
