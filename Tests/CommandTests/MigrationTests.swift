import JSON
import S3Protocol
import Testing

@testable import ObjectClient

@Suite("The settings and identities of a migration")
struct MigrationTests {
    /// A store with one value for each name.
    private final class Store {
        var values: [String: String] = [:]
        var refused: Set<String> = []

        struct Refusal: Error {}

        func item(_ name: String, _ wanted: String?, needs: [String] = []) -> MigrationItem {
            var item = MigrationItem(name: name, wanted: wanted) {
                self.values[name]
            } write: {
                guard !self.refused.contains(name) else { throw Refusal() }
                self.values[name] = wanted
            }
            item.needs = needs
            return item
        }
    }

    private let store = Store()
    private let record: MigrationRecord

    init() throws { record = try MigrationRecord(path: "/nonexistent/record.json", source: "s", isDryRun: true) }

    private func sync(_ items: MigrationItem..., isDryRun: Bool = false) throws -> [ImportFinding.Kind] {
        var sync = ItemSync(record, isDryRun: isDryRun)
        var kinds: [ImportFinding.Kind] = []
        for item in items { try sync.run([item]) { kinds.append($0.kind) } }
        return kinds
    }

    @Test func anItemFollowsTheSource() throws {
        #expect(try sync(store.item("a", "1"), isDryRun: true) == [.missing])
        #expect(store.values.isEmpty)
        for wanted in ["1", "2", nil] {
            #expect(try sync(store.item("a", wanted)) == [])
            #expect(store.values["a"] == wanted)
            #expect(try sync(store.item("a", wanted), isDryRun: true) == [])
        }
        #expect(record.entries.isEmpty)
    }

    @Test func whatOthersHaveWrittenStays() throws {
        store.values["theirs"] = "x"
        #expect(try sync(store.item("theirs", nil), store.item("theirs", "1")) == [.conflict])
        #expect(try sync(store.item("changed", "1"), store.item("deleted", "1")) == [])
        store.values["changed"] = "x"
        store.values["deleted"] = nil
        #expect(try sync(store.item("changed", nil), store.item("deleted", "2")) == [.conflict, .conflict])
        #expect(store.values == ["theirs": "x", "changed": "x"])
    }

    @Test func aBucketInUseGetsOnlyUpdatesOfTheMigrationsOwnPolicy() throws {
        #expect(try sync(store.item("policy", "1"), store.item("lifecycle", "1")) == [])
        store.values["theirs"] = "x"
        var items = ["policy", "new", "theirs"].map { store.item($0, "2") }
        for index in items.indices { items[index].mayUpdateInUse = { true } }
        var held = ItemSync(record, isDryRun: false)
        var conflicts: [String] = []
        try held.run(items + [store.item("lifecycle", "2")], objection: { _ in "in use" }) { conflicts.append($0.name) }
        #expect(conflicts == ["new", "theirs", "lifecycle"])
        #expect(store.values == ["policy": "2", "lifecycle": "1", "theirs": "x"])
    }

    @Test(arguments: [("*", false), ("secret/a*", false), ("public/*", true)])
    func aDenyGoesOnlyIfItLimitsNoGrant(allowed: String, mayGo: Bool) throws {
        func policy(_ statements: [(effect: String, resource: String)]) throws -> PolicyStatements {
            let list = statements.map { #"{"Effect":"\#($0)","Resource":"\#($1)"}"# }.joined(separator: ",")
            return PolicyStatements(policy: try JSONValue(parsing: #"{"Statement":[\#(list)]}"#.utf8))
        }
        let present = try policy([("Allow", "*"), ("Deny", "secret/*")])
        #expect(try policy([("Allow", allowed)]).allowsNoMore(than: present) == mayGo)
        #expect(try policy([("Allow", allowed), ("Deny", "sec*")]).allowsNoMore(than: present))
    }

    @Test func aDenyMustBeInPlaceOrOnItsWay() throws {
        let (allow, deny) = (#"{"Effect":"Allow","Resource":"*"}"#, #"{"Effect":"Deny","Resource":"secret/*"}"#)
        func item(_ statements: String) throws -> MigrationItem {
            let policy = try JSONValue(parsing: #"{"Statement":\#(statements)}"#.utf8)
            var item = store.item("policy", policy.canonicalPolicy)
            item.restrictions = PolicyStatements(policy: policy).denials
            item.mayUpdateInUse = { true }
            return item
        }
        func lacks(_ statements: String) throws -> Bool {
            try item(statements).lacksRestriction(recorded: record.entries["policy"])
        }
        #expect(try [allow, deny, "[\(allow),\(deny)]"].map(lacks) == [false, true, true])
        store.values["policy"] = try item(allow).wanted
        #expect(try lacks(deny))
        store.values["policy"] = try item("[\(allow),\(deny)]").wanted
        #expect(try !lacks(deny))
        store.values = [:]
        #expect(try sync(item(allow)) == [])
        #expect(try !lacks(deny))
    }

    @Test func aNamesakeWithAnotherSecretIsNotTakenOver() throws {
        store.values["user"] = "1"
        var user = store.item("user", "1")
        user.hasSecret = { false }
        #expect(try sync(user, store.item("key", "1", needs: ["user"])) == [.conflict, .failed])
        #expect(store.values["key"] == nil && record.entries.isEmpty)
    }

    @Test func aFailedOrInterruptedWriteIsRepeated() throws {
        store.refused = ["policy"]
        let (policy, user) = (store.item("policy", "1"), store.item("user", "1", needs: ["policy"]))
        #expect(try sync(policy, user) == [.failed, .failed])
        store.refused = []
        store.values["user"] = "half written"
        record.entries["user"] = .pending
        #expect(try sync(policy, user) == [])
        #expect(store.values == ["policy": "1", "user": "1"])
    }

    @Test func aRunWithAFailureDoesNotEndLikeASuccess() {
        var report = MigrationReport(isDryRun: false)
        #expect(report.lines.last == "The comparison found no differences.")
        report.failures.add(ImportFinding(kind: .failed, name: "s3://vault/held"))
        #expect(report.lines.last == "The move is not complete.")
    }

    private func identities(by accessKey: String, expiry: JSONValue = "2033-05-18T03:33:20Z") throws
        -> MinIOIdentities
    {
        let allow = #"{"Statement":[{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}]}"#
        let files = [
            "policies": #"{"readwrite":\#(allow),"readonly":\#(allow)}"#,
            "users": #"{"ann":{"secretKey":"s","status":"enabled"},"bob":{"secretKey":"t","status":"disabled"}}"#,
            "groups": #"{"old":{"status":"disabled","members":["ann"]}}"#,
            "user_mappings": #"{"ann":{"policy":"readwrite,removed,readonly"}}"#,
            "group_mappings": #"{"old":{"policy":"readwrite"}}"#,
            "svcaccts": """
            {"K1":{"parent":"ann","secretKey":"u","sessionPolicy":null,"expiration":"1970-01-01T00:00:00Z"},
             "K2":{"parent":"root","secretKey":"v","status":"off","sessionPolicy":\(allow)},
             "K3":{"parent":"uid=eve,dc=example","secretKey":"w"},
             "K4":{"parent":"ann","secretKey":"x","expiration":"2001-01-01T00:00:00Z"},
             "K6":{"parent":"ann","secretKey":"z"},
             "K5":{"parent":"ann","secretKey":"y","claims":{"sa-policy":"embedded-policy"}}}
            """,
        ]
        return try MinIOIdentities(exportedBy: accessKey, now: ObjectTime(seconds: 1_700_000_000)) { key in
            JSONValue(omittingNil: ["expiration": key == "K6" ? expiry : nil])
        } file: { path in
            files.first { path == "iam-assets/\($0.key).json" }.map { Array($0.value.utf8) }
        }
    }

    @Test func anExpiryOfTheWrongTypeCostsOnlyItsKey() throws {
        let found = try identities(by: "root", expiry: 2_000_000_000)
        #expect(found.unreadable["key K6"]?.hasSuffix("'expiration' is not of type 'string'") == true)
        #expect(found.keys.keys.sorted() == ["K1", "K2"])
    }

    @Test func anExpiryThatIsNoDateDoesNotMeanNever() throws {
        let found = try identities(by: "root", expiry: "tomorrow")
        #expect(found.unreadable["key K6"]?.hasSuffix("its expiry is no date") == true)
        #expect(found.keys.keys.sorted() == ["K1", "K2"])
    }

    @Test func onlyAVersionWithoutAnIDIsReadUnderACondition() {
        let entries = [nil, "null", "v1"].map {
            ObjectEntry(location: S3Location(bucket: "b"), etag: "e", versionID: $0)
        }
        #expect(entries.map(\.sameContent.count) == [1, 1, 0])
    }

    @Test func aDryRunLeadsWithItsSummaryAndShowsEveryConflict() {
        var report = MigrationReport(isDryRun: true)
        for number in 0..<3000 { report.differences.add(ImportFinding(kind: .missing, name: "s3://b/\(number)")) }
        report.differences.add(ImportFinding(kind: .conflict, name: "user ann", reason: "held back"))
        #expect(report.lines[1].hasPrefix("Objects in"))
        #expect(report.lines[3] == "conflict: user ann: held back")
        #expect(report.lines.count == 25 && report.lines[24].hasPrefix("and 2980 more"))
    }

    @Test func aLifecycleRuleThatCannotBeMovedCostsOnlyItself() throws {
        let rules = [
            "plain": "<Expiration><Days>1</Days></Expiration>",
            "all": "<Expiration><Days>2</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration>",
            "markers": "<DelMarkerExpiration><Days>3</Days></DelMarkerExpiration>",
            "narrow": "<Filter><Unknown>x</Unknown></Filter><Expiration><Days>4</Days></Expiration>",
        ].sorted(by: <).map { "<Rule><ID>\($0)</ID><Status>Enabled</Status>\($1)</Rule>" }
        let text = "<LifecycleConfiguration>\(rules.joined())</LifecycleConfiguration>"
        let movable = MovableLifecycle(try XMLElement.parse(Array(text.utf8)))
        #expect(try LifecycleRules(movable.document).document.all("Rule").map { $0.string("ID") } == ["all", "plain"])
        let names = [
            "ExpiredObjectAllVersions in the lifecycle rule all", "the lifecycle rule markers",
            "the lifecycle rule narrow",
        ]
        #expect(movable.losses.count == 3 && zip(movable.losses, names).allSatisfy { $0.hasPrefix($1) })
    }

    @Test func anExportGivesNobodyMoreRights() throws {
        let found = try identities(by: "root")
        #expect(Array(found.policies.keys) == ["readonly"])
        #expect(found.users["ann"]?.policies == ["readonly", "readwrite"])
        #expect(found.users["ann"]?.groups == ["old"] && found.groups["old"] == [])
        #expect(found.users["ann"]?.isEnabled == false && found.users["bob"]?.isEnabled == false)
        #expect(found.keys.keys.sorted() == ["K1", "K2", "K6"] && found.orphanKeys == ["K3"])
        #expect(found.keys["K6"]?.expiration == ObjectTime(seconds: 2_000_000_000))
        let (plain, ofRoot) = (try #require(found.keys["K1"]), try #require(found.keys["K2"]))
        #expect(plain.parent == "ann" && plain.policy == nil && plain.expiration == nil)
        #expect(ofRoot.parent == nil && ofRoot.policy != nil && !ofRoot.isEnabled)
        #expect(try identities(by: "ann").orphanKeys == ["K2", "K3"])
        #expect(try !identities(by: "K2").isByRoot)
    }

    @Test func aPolicyOpensTheBucketsThatItsResourcesMayName() throws {
        func opens(_ member: String) throws -> Bool {
            let text = #"{"Statement":[{"Effect":"Allow",\#(member)}]}"#
            return try PolicyStatements(policy: JSONValue(parsing: text.utf8)).mayOpen("pay")
        }
        for name in ["*", "p*", "pay", "pay*", "pay/2026/*", "${aws:username}/*"] {
            #expect(try opens(#""Resource":"arn:aws:s3:::\#(name)""#), "\(name)")
        }
        for name in ["p", "p/*", "payroll", "payroll/*", "payroll*"] {
            #expect(try !opens(#""Resource":"arn:aws:s3:::\#(name)""#), "\(name)")
        }
        #expect(try !opens(#""Action":["s3:ListAllMyBuckets"],"Resource":"arn:aws:s3:::*""#))
        #expect(try opens(#""NotResource":"arn:aws:s3:::other""#) && PolicyStatements.unlimited.mayOpen("pay"))
    }

    @Test func policiesAreComparedByTheirMeaning() throws {
        func state(_ text: String) throws -> String { try JSONValue(parsing: text.utf8).canonicalPolicy }
        let policy = try state(#"{"Sid":"","Action":["a","b"],"Resource":["r"]}"#)
        #expect(try policy == state(#"{"Resource":"r","Action":["b","a"]}"#))
        #expect(try policy != state(#"{"Resource":"r","Action":["a"]}"#))
        #expect(try state(#"{"Condition":{"StringEquals":{"s3:prefix":[""]}}}"#) != state("{}"))
    }

    @Test func aBuiltInPolicyWithOtherAdminRightsIsRedefined() throws {
        func isBuiltIn(_ name: String, _ statements: String...) throws -> Bool {
            let text = #"{"Statement":[\#(statements.joined(separator: ","))]}"#
            return MinIOIdentities.isBuiltIn(name, try JSONValue(parsing: text.utf8))
        }
        let buckets = #"{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}"#
        let admin = #"{"Effect":"Allow","Action":["admin:*","kms:*"]}"#
        #expect(try isBuiltIn("consoleAdmin", admin, buckets))
        #expect(try !isBuiltIn("consoleAdmin", buckets))
        #expect(try !isBuiltIn("readwrite", admin, buckets))
        #expect(try !isBuiltIn("readwrite", buckets, #"{"Effect":"Deny","Action":["admin:CreateServiceAccount"]}"#))
    }

    @Test func aZipArchiveIsReadOrRefused() throws {
        let hex =
            "504b0304140008000800bb6e225e0000000000000000000000000100000061cb48cdc9c957c8409000504b07088088f9e50a"
            + "00000011000000504b01021403140008000800bb6e225e8088f9e50a00000011000000010000000000000000000000800100"
            + "00000061504b050600000000010001002f000000390000000000"
        let digits = hex.compactMap(\.hexDigitValue)
        var bytes = stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] * 16 + digits[$0 + 1]) }
        #expect(try ZipArchive(bytes).file("a") == Array("hello hello hello".utf8))
        #expect(try ZipArchive(bytes).file("b") == nil)
        for length in 0..<bytes.count { #expect(throws: (any Error).self) { try ZipArchive(Array(bytes[..<length])) } }
        bytes[33] ^= 1
        #expect(throws: (any Error).self) { try ZipArchive(bytes).file("a") }
    }

    @Test func aliasesGiveTheirKeys() throws {
        let host = try EndpointSettings(host: "https://key:se@cret@minio.test:9000")
        #expect(host.url == "https://minio.test:9000" && host.accessKey == "key" && host.secretKey == "se@cret")
        #expect(throws: (any Error).self) { try EndpointSettings(host: "https://minio.test") }
        let unset = EndpointSettings.Alias(url: "http://a", accessKey: "", secretKey: "")
        #expect(EndpointSettings(alias: unset) == nil)
    }

    @Test func onlyMinIOsOwnFormOfAKeyIDIsShortened() {
        #expect(ImportSource.keyName(Array("arn:aws:kms:payroll".utf8)) == Array("payroll".utf8))
        let amazon = Array("arn:aws:kms:eu-west-1:1:key/2".utf8)
        #expect(ImportSource.keyName(amazon) == amazon)
    }
}
