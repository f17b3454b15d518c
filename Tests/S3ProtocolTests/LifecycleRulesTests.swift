import Testing

@testable import S3Protocol

@Suite struct LifecycleRulesTests {
    private static let day: Int64 = 86_400

    private func rules(_ rules: String...) throws -> LifecycleRules {
        let text =
            "<LifecycleConfiguration>" + rules.map { "<Rule>\($0)</Rule>" }.joined() + "</LifecycleConfiguration>"
        return try LifecycleRules(try XMLElement.parse(Array(text.utf8)))
    }

    private func item(_ key: String, size: Int64 = 10, modified: Int64 = 0) -> LifecycleRules.Item {
        .init(key: Array(key.utf8), size: size, modified: modified)
    }

    private func tags(_ text: String) throws -> TagSet { try TagSet(query: Array(text.utf8)) }

    @Test func rulesSayWhereAndWhenToLook() throws {
        let rules = try rules(
            "<Prefix>a/b</Prefix><Status>Enabled</Status><Expiration><Days>2</Days></Expiration>",
            "<Prefix>a/</Prefix><Status>Enabled</Status><Expiration><Days>9</Days></Expiration>",
            "<Prefix>v</Prefix><Status>Enabled</Status>"
                + "<NoncurrentVersionExpiration><NoncurrentDays>3</NoncurrentDays></NoncurrentVersionExpiration>",
            "<Prefix/><Status>Disabled</Status><Expiration><Days>1</Days></Expiration>")
        #expect(rules.prefixes(of: .objects) == [Array("a/".utf8)])
        #expect(rules.prefixes(of: .versions) == [Array("a/".utf8), Array("v".utf8)])
        #expect(rules.prefixes(of: .uploads).isEmpty)
        #expect(rules.nextDate(for: item("a/b"), after: 0) == 2 * Self.day)
        #expect(rules.nextDate(for: item("a/b"), after: 2 * Self.day) == 9 * Self.day)
        #expect(rules.nextDate(for: item("v"), after: 0) == .max)
        #expect(rules.nextDate(for: item("v"), since: Self.day, after: 0) == 4 * Self.day)
    }

    @Test func objectsGoAtTheMidnightAfterTheirDays() throws {
        let rules = try rules(
            "<ID>logs</ID><Prefix>logs/</Prefix><Status>Enabled</Status><Expiration><Days>2</Days></Expiration>",
            "<ID>old</ID><Filter/><Status>Enabled</Status><Expiration><Date>2026-12-20T00:00:00.000Z</Date></Expiration>",
            "<Prefix/><Status>Disabled</Status><Expiration><Days>1</Days></Expiration>")
        let none = try tags("")
        let logs = try #require(rules.expiration(of: item("logs/a", modified: 1), tags: none))
        #expect(logs.date == 3 * Self.day && logs.rule == Array("logs".utf8))
        #expect(rules.expiration(of: item("logs/a", modified: Self.day), tags: none)?.date == 3 * Self.day)
        #expect(rules.expiration(of: item("a"), tags: none)?.date == 1_797_724_800)
        // Whoever asks for them is given an id for each rule.
        #expect(rules.document.children[2].value(of: "ID") == Array("rule-3".utf8))
    }

    @Test func theLastMoveThatIsDueCounts() throws {
        func move(_ name: String, _ when: String) -> String {
            "<Transition>\(when)<StorageClass>\(name)</StorageClass></Transition>"
        }
        let rules = try rules(
            "<Prefix>a</Prefix><Status>Enabled</Status>" + move("COLDER", "<Days>5</Days>")
                + move("COLD", "<Days>0</Days>"),
            "<Prefix>b</Prefix><Status>Enabled</Status>" + move("COLD", "<Date>1970-01-03T00:00:00Z</Date>"),
            """
            <Prefix>v</Prefix><Status>Enabled</Status><NoncurrentVersionTransition><NoncurrentDays>1</NoncurrentDays>
            <NewerNoncurrentVersions>1</NewerNoncurrentVersions><StorageClass>COLD</StorageClass></NoncurrentVersionTransition>
            """)
        func place(_ key: String, _ now: Int64) -> String? {
            rules.storageClass(of: item(key, modified: 1), tags: nil, now: now).map {
                String(decoding: $0, as: UTF8.self)
            }
        }
        #expect(place("a", Self.day - 1) == nil)
        #expect(place("a", Self.day) == "COLD")
        #expect(place("a", 6 * Self.day) == "COLDER")
        #expect(place("b", 2 * Self.day - 1) == nil)
        #expect(place("b", 2 * Self.day) == "COLD")
        #expect(place("v", 9 * Self.day) == nil)
        func moves(_ newer: Int, _ now: Int64) -> Bool {
            rules.storageClass(ofVersion: item("v"), since: 0, newer: newer, tags: nil, now: now) != nil
        }
        #expect(moves(1, Self.day) && !moves(0, Self.day) && !moves(1, Self.day - 1))
        #expect(rules.storageClasses.count == 4)
    }

    @Test(arguments: [("a", "ab"), ("ab", "a")]) func twoPrefixesHoldBoth(first: String, second: String) throws {
        func rule(_ other: String) -> String {
            "<Filter><Prefix>\(first)</Prefix><And><Prefix>\(other)</Prefix></And></Filter>"
                + "<Status>Enabled</Status><Expiration><Days>1</Days></Expiration>"
        }
        #expect(try rules(rule(second)).expiration(of: item("abc"), tags: nil) != nil)
        #expect(try rules(rule(second)).expiration(of: item("ac"), tags: nil) == nil)
        #expect(throws: S3Error.self) { try rules(rule("b")) }
    }

    @Test func smallObjectsStayUnlessARuleNamesSizes() throws {
        let move = "<Status>Enabled</Status><Transition><Days>1</Days><StorageClass>C</StorageClass></Transition>"
        var rules = try rules(
            "<Prefix>a</Prefix>" + move, "<Filter><ObjectSizeLessThan>5</ObjectSizeLessThan></Filter>" + move)
        rules.smallestMoved = 100
        let moved = [4, 99, 100].map { rules.storageClass(of: item("a", size: $0), tags: nil, now: .max) != nil }
        #expect(moved == [true, false, true])
    }

    @Test func filtersHaveToMatchInEverything() throws {
        let rules = try rules(
            """
            <Filter><Prefix>a</Prefix><And><Tag><Key>k</Key><Value>v</Value></Tag><ObjectSizeGreaterThan>5</ObjectSizeGreaterThan>
            <ObjectSizeLessThan>20</ObjectSizeLessThan></And></Filter><Status>Enabled</Status><Expiration><Days>1</Days></Expiration>
            """)
        #expect(try rules.expiration(of: item("ab"), tags: tags("x=y&k=v")) != nil)
        #expect(try rules.expiration(of: item("ab"), tags: tags("k=w")) == nil)
        // What is not known may be right.
        #expect(rules.expiration(of: item("ab"), tags: nil) != nil)
        for other in [item("b"), item("ab", size: 5), item("ab", size: 20)] {
            #expect(rules.expiration(of: other, tags: nil) == nil)
        }
    }

    @Test func aNumberOfVersionsIsKeptWithoutDays() throws {
        func rule(_ inner: String) throws -> LifecycleRules {
            try rules("<Filter/><Status>Enabled</Status><NoncurrentVersionExpiration>\(inner)</NoncurrentVersionExpiration>")
        }
        let count = "<NewerNoncurrentVersions>3</NewerNoncurrentVersions>"
        let kept = try rule(count)
        let removed = (2...3).map { kept.removesVersion(item("a"), since: 5, newer: $0, tags: nil, now: 5) }
        #expect(removed == [false, true])
        #expect(throws: S3Error.self) { try rule("<NoncurrentDays/>" + count) }
        #expect(throws: S3Error.self) { try rule("<NewerNoncurrentVersions>0</NewerNoncurrentVersions>") }
    }

    @Test func versionsMarksAndUploads() throws {
        let rules = try rules(
            """
            <Filter><Prefix>a</Prefix></Filter><Status>Enabled</Status><Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>
            <NoncurrentVersionExpiration><NoncurrentDays>3</NoncurrentDays><NewerNoncurrentVersions>2</NewerNoncurrentVersions></NoncurrentVersionExpiration>
            <AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation></AbortIncompleteMultipartUpload>
            """)
        func goes(_ since: Int64, newer: Int, _ key: String = "a") -> Bool {
            rules.removesVersion(item(key), since: since, newer: newer, tags: nil, now: 3 * Self.day)
        }
        #expect(goes(0, newer: 2) && !goes(0, newer: 1) && !goes(1, newer: 2) && !goes(0, newer: 2, "b"))
        #expect(rules.removesMark(item("a"), now: 0) && !rules.removesMark(item("b"), now: .max))
        #expect(rules.abortion(of: Array("ab".utf8), begun: 0)?.date == Self.day)
        #expect(rules.abortion(of: Array("ab".utf8), begun: 1)?.date == 2 * Self.day)
        #expect(rules.expiration(of: item("a"), tags: nil) == nil)
    }

    @Test(arguments: [
        ("<Prefix/><Status>on</Status><Expiration><Days>1</Days></Expiration>", S3ErrorCode.malformedXML),
        ("<Prefix/><Status>Enabled</Status><Expiration><Days>0</Days></Expiration>", .invalidArgument),
        (
            "<Prefix/><Status>Enabled</Status><Expiration><Days>1</Days><Date>2026-12-20</Date></Expiration>",
            .malformedXML
        ),
        ("<Prefix/><Status>Enabled</Status><Expiration><Date>20261220</Date></Expiration>", .malformedXML),
        (
            "<Prefix/><Status>Enabled</Status><Expiration><Date>2026-12-20T01:00:00Z</Date></Expiration>",
            .invalidArgument
        ),
        ("<Prefix/><Status>Enabled</Status>", .invalidRequest),
        ("<Status>Enabled</Status><Expiration><Days>1</Days></Expiration>", .malformedXML),
        ("<Prefix/><Status>Enabled</Status><Transition><Days>1</Days></Transition>", .malformedXML),
        (
            "<Prefix/><Status>Enabled</Status><Transition><Days>-1</Days><StorageClass>C</StorageClass></Transition>",
            .invalidArgument
        ),
        ("<Prefix/><Status>Enabled</Status><Transition><StorageClass>C</StorageClass></Transition>", .malformedXML),
    ])
    func whatMakesNoSenseIsRefused(_ rule: String, _ code: S3ErrorCode) {
        let error = #expect(throws: S3Error.self) { try rules(rule) }
        #expect(error?.code == code)
    }

    @Test func idsAreThereOnce() {
        let rule = "<ID>a</ID><Prefix/><Status>Enabled</Status><Expiration><Days>1</Days></Expiration>"
        #expect(throws: S3Error.self) { try rules(rule, rule) }
        #expect(throws: S3Error.self) {
            try rules(rule.replacing("<ID>a", with: "<ID>" + String(repeating: "a", count: 256)))
        }
    }
}
