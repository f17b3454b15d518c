import JSON
import S3Protocol
import Testing

@testable import ObjectClient

@Suite struct LifecycleExpiryTests {
    private static let tenDays = #""Expiration": {"Days": 10}"#

    private func rule(_ id: String, _ actions: String, filter: String = "{}", status: String = "Enabled") -> String {
        #"{"ID": "\#(id)", "Status": "\#(status)", "Filter": \#(filter), \#(actions)}"#
    }

    private func document(_ rules: String...) throws -> LifecycleDocument {
        try LifecycleDocument(JSONValue(parsing: Array(#"{"Rules": [\#(rules.joined(separator: ","))]}"#.utf8)))
    }

    @Test(arguments: LifecycleDocument.Shortcut.allCases, [3650, nil])
    func anAgeReplacesThatOfAnyRuleForTheWholeBucket(_ shortcut: LifecycleDocument.Shortcut, _ days: Int?) throws {
        let all = """
            \(Self.tenDays), "NoncurrentVersionExpiration": {"NoncurrentDays": 10, "NewerNoncurrentVersions": 2},
            "AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 10}
            """
        var rules = try document(rule("mc", all), rule("aws", all, filter: #"{"Prefix": ""}"#))
        #expect(rules.set(shortcut, days: days) == ["mc", "aws"])
        for kind in LifecycleDocument.Shortcut.allCases {
            #expect(rules.rules(deleting: kind, before: days) == (kind == shortcut ? [] : ["mc", "aws"]))
        }
        #expect(try LifecycleRules(rules.document).document.children.count == (days == nil ? 2 : 3))
    }

    @Test func rulesForAPartOfTheBucketStayAndAreNamed() throws {
        var rules = try document(
            rule("date", #""Expiration": {"Date": "2024-01-01T00:00:00Z"}"#),
            rule("logs", Self.tenDays, filter: #"{"Prefix": "logs/"}"#),
            rule("blank", Self.tenDays, filter: #"{"Prefix": " "}"#),
            rule("RingfortExpireObjects", Self.tenDays, filter: #"{"Tag": {"Key": "a", "Value": ""}}"#),
            rule("off", Self.tenDays, status: "Disabled"),
            rule("markers", #""Expiration": {"ExpiredObjectDeleteMarker": true}"#))
        #expect(rules.set(.expireObjects, days: 10) == ["date"])
        #expect(try LifecycleRules(rules.document).document.children.count == 6)
        #expect(rules.rules(deleting: .expireObjects, before: 10).isEmpty)
        rules.set(.expireObjects, days: 11)
        #expect(rules.rules(deleting: .expireObjects, before: 11) == ["logs", "blank", "RingfortExpireObjects"])
    }

    @Test func minIOAlsoDeletesVersionsWithTheirObject() throws {
        let days = XMLElement("Days", text: "400")
        let actions = [
            XMLElement("Expiration", [days, XMLElement("ExpiredObjectAllVersions", text: "true")]),
            XMLElement("DelMarkerExpiration", [days]),
        ]
        var rules = LifecycleDocument()
        rules.rules = actions.map { XMLElement("Rule", [$0]) }
        rules.set(.expireVersions, days: 30)
        #expect(rules.rules(deleting: .expireVersions, before: 30) == ["number 1", "number 2"])
    }

    @Test func onlyAShorterOrWiderRuleDeletesSooner() throws {
        let (whole, logs) = (
            try document(rule("a", Self.tenDays)), try document(rule("b", Self.tenDays, filter: #"{"Prefix": "l"}"#))
        )
        #expect(whole.deletesSooner(than: logs) && logs.deletesSooner(than: LifecycleDocument()))
        #expect(!logs.deletesSooner(than: whole) && !logs.deletesSooner(than: logs))
        for (days, isSooner) in [(9, true), (10, false), (11, false), (nil, false)] {
            var changed = whole
            changed.set(.expireObjects, days: days)
            #expect(changed.deletesSooner(than: whole) == isSooner)
        }
    }
}
