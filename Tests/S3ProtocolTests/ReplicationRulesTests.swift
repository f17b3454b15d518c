import Testing

@testable import S3Protocol

@Suite struct ReplicationRulesTests {
    private func rules(_ rules: String...) throws -> ReplicationRules {
        let text =
            "<ReplicationConfiguration><Role>arn:aws:iam::1:role/r</Role>"
            + rules.map { "<Rule>\($0)</Rule>" }.joined() + "</ReplicationConfiguration>"
        return try ReplicationRules(try XMLElement.parse(Array(text.utf8)))
    }

    private func rule(_ bucket: String, _ more: String, status: String = "Enabled") -> String {
        "<Status>\(status)</Status><Destination><Bucket>arn:aws:s3:::\(bucket)</Bucket></Destination>\(more)"
    }

    private func buckets(_ rules: ReplicationRules, _ key: String) -> [String] {
        rules.rules(for: Array(key.utf8)).map { String(decoding: $0.bucket, as: UTF8.self) }
    }

    @Test func eachBucketGetsAnObjectOnce() throws {
        let rules = try rules(
            rule("b", "<Priority>1</Priority><Filter><Prefix>x</Prefix></Filter>"),
            rule(
                "b",
                "<Priority>2</Priority><Filter/><DeleteMarkerReplication><Status>Enabled</Status></DeleteMarkerReplication>"
            ),
            rule("a", "<Prefix>x/y</Prefix>"), rule("c", "", status: "Disabled"))
        #expect(buckets(rules, "x/y/z") == ["a", "b"])
        #expect(buckets(rules, "other") == ["b"])
        #expect(rules.rules(for: Array("x".utf8)).map(\.copiesMarks) == [true])
    }

    @Test func aRuleCanNameABucketAtARemote() throws {
        let remote =
            "<Status>Enabled</Status><Destination><Bucket>arn:ringfort:replication::far:b</Bucket></Destination>"
            + "<Prefix>x</Prefix><ExistingObjectReplication><Status>Enabled</Status></ExistingObjectReplication>"
        let rules = try rules(remote, rule("b", "<Prefix>x/y</Prefix>"))
        #expect(rules.remoteDestinations == [RemoteDestination(remote: "far", bucket: "b")])
        #expect(rules.remoteRules(for: Array("x/y".utf8)).map(\.copiesExisting) == [true])
        #expect(rules.remoteRules(for: Array("z".utf8)).isEmpty)
        #expect(buckets(rules, "x").isEmpty && buckets(rules, "x/y") == ["b"])
    }

    @Test(arguments: [
        ("<Status>Enabled</Status>", S3ErrorCode.malformedXML),
        ("<Status>Enabled</Status><Destination><Bucket>b</Bucket></Destination>", .invalidArgument),
        (
            "<Status>Enabled</Status><Destination><Bucket>arn:aws:s3:::b</Bucket><StorageClass>GLACIER</StorageClass></Destination>",
            .notImplemented
        ),
        (
            "<Status>Enabled</Status><Destination><Bucket>arn:aws:s3:::b</Bucket></Destination><ExistingObjectReplication><Status>Enabled</Status></ExistingObjectReplication>",
            .notImplemented
        ),
        (
            "<Status>Enabled</Status><Destination><Bucket>arn:aws:s3:::b</Bucket></Destination><Filter><Tag><Key>k</Key><Value>"
                + String(repeating: "é", count: 257) + "</Value></Tag></Filter>",
            .invalidTag
        ),
    ])
    func whatIsNotDoneIsRefused(_ rule: String, _ code: S3ErrorCode) {
        let error = #expect(throws: S3Error.self) { try rules(rule) }
        #expect(error?.code == code)
    }
}
