import Access
import Daemon
import Identities
import LocalNode
import Testing

private func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

/// Ann's key pair `ec2` has made the key `first` of `shop:app`, which has made `second` and was deleted.
private final class Sources: CredentialSources {
    var file = UserFile(clusterKey: ClusterKey(secret: [1]))
    var identity: [CredentialRecord]? = [
        CredentialRecord(CredentialChain(["user/ann"]), kind: "user", user: "ann", project: "shop"),
        CredentialRecord(CredentialChain(["ec2", "user/ann"]), user: "ann", project: "shop"),
    ]
    var ledger: [CredentialRecord] = []
    var sharesUsers = false
    /// Runs at the first wait, as a request that another node still admits.
    var meanwhile: (() throws -> Void)?

    init() throws {
        try file.add(account: bytes("shop"), name: bytes("app"), key: bytes("password"), roles: [], now: 1)
        let first = CredentialChain("first", of: "shop:app", madeBy: CredentialChain(["ec2", "user/ann"]))
        ledger = [CredentialRecord(first, user: "shop:app")]
        try addKey("second", madeBy: first)
    }

    var keys: [String] { file.credentialRecords.map(\.id).sorted() }

    func addKey(_ id: String, madeBy maker: CredentialChain?) throws {
        try file.importAccessKey(
            id: bytes(id), secret: bytes("long enough"), account: bytes("shop"), name: bytes("app"), now: 2)
        try file.change(bytes("shop"), bytes("app"), now: 3) { user throws(UserFile.Failure) in
            user.setMaker(maker, ofKey: bytes(id))
        }
    }

    func users() -> UserFile { file }
    func editUsers(_ change: (inout UserFile) throws(UserFile.Failure) -> Void) throws { try change(&file) }

    func stored(matching origin: CredentialChain) throws -> [CredentialRecord] {
        guard let identity else { throw CommandError("it is down") }
        return identity.filter { $0.matches(origin) }
    }

    func endStored(_ records: [CredentialRecord]) {
        identity?.removeAll { known in known.kind != "user" && records.contains { $0.id == known.id } }
    }

    func seen(matching origin: CredentialChain) -> (records: [CredentialRecord], silent: [String]) {
        (ledger.filter { $0.matches(origin) }, [])
    }

    func remember(_ records: [CredentialRecord]) { ledger += records }

    func waitForNodes() {
        do { try meanwhile?() } catch { Issue.record(error) }
        meanwhile = nil
    }

    func revoke(_ name: String, applications: Bool = false, isDryRun: Bool = false) throws -> Revocation {
        var revoker = CredentialRevoker(self, clock: .system)
        revoker.includesApplications = applications
        revoker.isDryRun = isDryRun
        return try revoker.revoke(name)
    }
}

struct CredentialRevokerTests {
    @Test func applicationsAreListedAndEndedOnRequest() throws {
        let sources = try Sources()
        let plan = try sources.revoke("ann", applications: true, isDryRun: true)
        #expect(plan.ended.map(\.id) == ["ec2", "second", "links/shop"] && sources.identity?.count == 2)

        let report = try sources.revoke("ann")
        #expect(report.ended.map(\.id) == ["ec2"] && report.kept.map(\.id) == ["second", "links/shop"])
        #expect(sources.keys == ["second"] && sources.identity?.count == 1)
        #expect(sources.file.revocationTime(of: "links/shop") == nil)

        _ = try sources.revoke("ann", applications: true)
        #expect(sources.keys == [] && sources.file.revocationTime(of: "links/shop") != nil)
    }

    @Test func aDeletedKeyEndsItsSuccessorsAndThoseMadeMeanwhile() throws {
        let sources = try Sources()
        try sources.addKey("unrelated", madeBy: nil)
        let second = sources.file.credentialRecords.first { $0.id == "second" }?.chain
        sources.meanwhile = { [unowned sources] in try sources.addKey("third", madeBy: second) }
        let report = try sources.revoke("first")
        #expect(report.ended.map(\.id) == ["second", "third"] && sources.keys == ["unrelated"])
    }

    @Test func aStoreUserLosesThePasswordWithoutTheIdentityService() throws {
        let sources = try Sources()
        sources.identity = nil
        let report = try sources.revoke("shop:app")
        #expect(report.ended.map(\.kind) == ["access key", "password"] && sources.keys == [])
        #expect(sources.file.authenticate(qualifiedName: bytes("shop:app"), key: bytes("password")) == nil)
    }

    @Test func anOutageOfTheIdentityServiceIsNoSuccess() throws {
        let sources = try Sources()
        sources.ledger += sources.identity?.suffix(1) ?? []
        sources.identity = nil
        #expect(throws: CommandError.self) { try sources.revoke("ec2") }
        #expect(sources.file.revocationTime(of: "ec2") != nil)
    }

    @Test func unknownAndAmbiguousNamesChangeNothing() throws {
        let sources = try Sources()
        try sources.addKey("ann", madeBy: nil)
        for name in ["ann", "bob", "shop:bob", ""] {
            #expect(throws: CommandError.self) { try sources.revoke(name) }
        }
        #expect(sources.keys == ["ann", "second"] && sources.identity?.count == 2)
        _ = try sources.revoke("key/ann")
        #expect(sources.keys == ["second"] && sources.identity?.count == 2)
    }
}
