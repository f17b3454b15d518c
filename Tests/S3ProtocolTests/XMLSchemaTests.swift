import Testing

@testable import S3Protocol

@Suite struct XMLSchemaTests {
    private func parse(_ text: String) throws -> XMLElement { try XMLElement.parse(Array(text.utf8)) }

    /// A document as version 0.7 stored it.
    private func stored(_ root: String, _ content: String) throws -> XMLElement {
        try parse(
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<\(root) xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"
                + "\(content)</\(root)>")
    }

    private func expiring(_ id: String, _ filter: String) -> String {
        "<Rule><ID>\(id)</ID>\(filter)<Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule>"
    }

    private func expires(_ rules: LifecycleRules, _ key: String) -> Bool {
        rules.expiration(of: .init(key: Array(key.utf8), size: 1, modified: 0), tags: nil) != nil
    }

    @Test(arguments: [
        "<Filter>logs/</Filter>", "<Filter><And>logs/</And></Filter>", "<Prefix><Value>logs/</Value></Prefix>",
        "<Filter></Filter><Filter><Prefix>logs/</Prefix></Filter>", "<Prefix></Prefix><Prefix>logs/</Prefix>",
        "<Filter></Filter><prefix>logs/</prefix>", "<Filter><ObjectSizeGreaterThan/></Filter>",
        "<Filter><ObjectSizeLessThan/></Filter>",
    ])
    func aMisplacedFilterIsRefusedAndDeletesNothingIfStored(_ filter: String) throws {
        let document = try stored(
            "LifecycleConfiguration", expiring("bad", filter) + expiring("good", "<Prefix>t</Prefix>"))
        #expect(throws: S3Error.self) { try LifecycleRules(document) }
        let rules = LifecycleRules(stored: document)
        #expect(!expires(rules, "photo") && !expires(rules, "logs/a") && expires(rules, "tmp"))
        #expect(rules.problems.count == 1 && rules.problems[0].contains("\"bad\""))
        #expect(rules.document.all("Rule").count == 2)
    }

    @Test(arguments: ["ETag", "Size", "LastModifiedTime"])
    func anEmptyConditionOfADeleteIsNotDropped(_ name: String) throws {
        let schema = try #require(XMLSchema.request(for: "delete"))
        let document = try schema.validate(try parse("<Delete><Object><Key>k</Key><\(name)/></Object></Delete>"))
        #expect(document.children.first?.children.count == 2)
    }

    @Test func aStoredElementBesideTheRulesDisablesThemAll() throws {
        let rules = LifecycleRules(
            stored: try stored("LifecycleConfiguration", "<Prefix>logs/</Prefix>" + expiring("r", "<Filter></Filter>")))
        #expect(!expires(rules, "photo"))
        #expect(rules.problems.count == 1)
    }

    @Test func aStoredReplicationRuleCopiesOnlyWhatItClearlySays() throws {
        func rules(_ filter: String) throws -> ReplicationRules {
            let destination = "<Destination><Bucket>arn:aws:s3:::copy</Bucket></Destination>"
            return ReplicationRules(
                stored: try stored(
                    "ReplicationConfiguration", "<Rule><Status>Enabled</Status>\(filter)\(destination)</Rule>"))
        }
        #expect(try rules("<Filter>public/</Filter>").rules.isEmpty)
        let beside = try rules("<Filter><Prefix>public/</Prefix><And><Tag><Key>k</Key><Value/></Tag></And></Filter>")
        #expect(beside.rules(for: Array("secret".utf8)).isEmpty)
        #expect(beside.rules(for: Array("public/a".utf8)).map(\.tags.count) == [1])
    }

    @Test func aStoredInventoryWithAMisplacedFilterIsDisabled() throws {
        let configuration = """
            <Inventory><Account>AUTH_a</Account><InventoryConfiguration><Id>i</Id><IsEnabled>true</IsEnabled>\
            <Filter>public/</Filter><IncludedObjectVersions>All</IncludedObjectVersions><Destination>\
            <S3BucketDestination><Bucket>arn:aws:s3:::b</Bucket><Format>CSV</Format></S3BucketDestination>\
            </Destination><Schedule><Frequency>Daily</Frequency></Schedule></InventoryConfiguration></Inventory>
            """
        let all = InventoryConfiguration.all(stored: Array("<Inventories>\(configuration)</Inventories>".utf8))
        #expect(all.map(\.isEnabled) == [false])
        #expect(all.first?.problem?.contains("<Filter>") == true)
    }

    @Test func syntaxErrorsNameLineAndCause() {
        let error = #expect(throws: S3Error.self) { try parse("<Rule>\r\n<Prefix>R&D/</Prefix></Rule>") }
        #expect(error?.message.hasPrefix("Invalid XML at line 2, column 12 in <Prefix>") == true)
        #expect(error?.message.contains("&amp;") == true)
    }
}
