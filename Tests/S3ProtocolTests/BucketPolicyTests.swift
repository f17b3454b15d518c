import Testing

@testable import S3Protocol

@Suite struct BucketPolicyTests {
    private let bucket = Array("photos".utf8)
    private let ann = PolicyCaller(accounts: [Array("AUTH_ann".utf8)], user: Array("ann:admin".utf8))
    private let bob = PolicyCaller(accounts: [Array("AUTH_bob".utf8)], user: Array("bob:max".utf8))

    private func policy(_ statements: String) throws -> BucketPolicy {
        try BucketPolicy(Array("{\"Version\": \"2012-10-17\", \"Statement\": [\(statements)]}".utf8), bucket: bucket)
    }

    private func statement(
        _ effect: String = "Allow", principal: String = "\"*\"", action: String = "\"s3:GetObject\"",
        resource: String = "\"arn:aws:s3:::photos/*\"", condition: String = ""
    ) -> String {
        let condition = condition.isEmpty ? "" : ", \"Condition\": {\(condition)}"
        return
            "{\"Effect\": \"\(effect)\", \"Principal\": \(principal), \"Action\": \(action), \"Resource\": \(resource)\(condition)}"
    }

    private func judge(
        _ policy: BucketPolicy, _ action: String = "s3:GetObject", _ resource: String = "photos/cat.jpg",
        by caller: PolicyCaller? = nil, _ values: [String: [String]] = [:]
    ) -> PolicyVerdict {
        policy.judge(
            .init(action: action, resource: Array(resource.utf8), caller: caller) { key in
                values[key].map { $0.map { Array($0.utf8) } }
            })
    }

    @Test func whatIsAllowedAndWhatIsNotSaid() throws {
        let policy = try policy(statement())
        #expect(judge(policy) == .allowed)
        #expect(judge(policy, "s3:PutObject") == .silent)
        #expect(judge(policy, "s3:ListBucket", "photos") == .silent)
        #expect(policy.isPublic)
        let lists = try self.policy(statement(action: "[\"s3:List*\", \"s3:get?bject\"]", resource: "\"*\""))
        #expect(judge(lists, "s3:ListBucket", "photos") == .allowed)
        #expect(judge(lists) == .allowed)
        #expect(judge(lists, "s3:DeleteObject") == .silent)
    }

    @Test func aDenialCountsWhereverItStands() throws {
        let deny = statement("Deny", action: "\"s3:*\"", resource: "\"arn:aws:s3:::photos/secret/*\"")
        for text in [deny + "," + statement(), statement() + "," + deny] {
            #expect(try judge(policy(text), "s3:GetObject", "photos/secret/a") == .denied)
            #expect(try judge(policy(text)) == .allowed)
        }
    }

    @Test func principalsAreAccountsOrUsers() throws {
        func allows(_ principal: String, _ caller: PolicyCaller?) throws -> Bool {
            try judge(policy(statement(principal: principal)), by: caller) == .allowed
        }
        #expect(try allows("{\"AWS\": \"AUTH_bob\"}", bob))
        #expect(try allows("{\"AWS\": [\"AUTH_x\", \"arn:aws:iam::AUTH_bob:root\"]}", bob))
        #expect(try allows("{\"AWS\": \"arn:aws:iam::AUTH_bob:user/max\"}", bob))
        #expect(try allows("{\"AWS\": \"arn:aws:iam::bob:user/max\"}", bob))
        #expect(try !allows("{\"AWS\": \"arn:aws:iam::x:root\"}", bob))
        #expect(try !allows("{\"AWS\": \"arn:aws:iam::AUTH_bob:user/ann\"}", bob))
        // Who owns nothing is a user all the same.
        let plain = PolicyCaller(accounts: [], user: Array("bob:max".utf8))
        #expect(try allows("{\"AWS\": \"arn:aws:iam::AUTH_bob:user/max\"}", plain))
        #expect(try !allows("{\"AWS\": \"AUTH_bob\"}", plain))
        let denial = try policy(statement("Deny", principal: "{\"AWS\": \"AUTH_bob\"}"))
        #expect([plain, bob, ann].map { judge(denial, by: $0) } == [.denied, .denied, .silent])
        #expect(try !allows("{\"AWS\": \"AUTH_bob\"}", ann))
        #expect(try !allows("{\"AWS\": \"AUTH_bob\"}", nil))
        #expect(try allows("{\"AWS\": \"*\"}", nil))
        let all = statement("Deny").replacing("\"Principal\": \"*\"", with: "\"NotPrincipal\": {\"AWS\": \"AUTH_ann\"}")
        #expect(try judge(policy(all), by: ann) == .silent)
        #expect(try judge(policy(all), by: bob) == .denied)
    }

    @Test func conditions() throws {
        func holds(_ condition: String, _ values: [String: [String]]) throws -> Bool {
            try judge(policy(statement(condition: condition)), "s3:GetObject", "photos/a", values) == .allowed
        }
        let office = "\"IpAddress\": {\"aws:SourceIp\": [\"192.0.2.0/24\", \"2001:db8::/32\"]}"
        #expect(try holds(office, ["aws:sourceip": ["192.0.2.7"]]))
        #expect(try !holds(office, ["aws:sourceip": ["192.0.3.7"]]))
        #expect(try !holds(office, [:]))
        let elsewhere = "\"NotIpAddress\": {\"aws:SourceIp\": \"192.0.2.0/24\"}"
        #expect(
            try holds(elsewhere, ["aws:sourceip": ["10.0.0.1"]]) && !holds(elsewhere, ["aws:sourceip": ["192.0.2.1"]]))
        let referer = "\"StringLike\": {\"aws:Referer\": [\"http://example.org/*\", \"http://*.example.com/?\"]}"
        #expect(try holds(referer, ["aws:referer": ["http://a.b.example.com/x"]]))
        #expect(try !holds(referer, ["aws:referer": ["http://example.com/xy"]]))
        let keys = "\"NumericLessThanEquals\": {\"s3:max-keys\": 10}, \"Null\": {\"s3:prefix\": \"false\"}"
        #expect(try holds(keys, ["s3:max-keys": ["10"], "s3:prefix": [""]]))
        #expect(try !holds(keys, ["s3:max-keys": ["11"], "s3:prefix": [""]]) && !holds(keys, ["s3:max-keys": ["1"]]))
        let tag = "\"StringEqualsIfExists\": {\"s3:ExistingObjectTag/Open\": \"yes\"}"
        #expect(try holds(tag, [:]) && !holds(tag, ["s3:existingobjecttag/open": ["no"]]))
        let before =
            "\"DateLessThan\": {\"aws:CurrentTime\": \"2030-01-01T00:00:00Z\"}, \"Bool\": {\"aws:SecureTransport\": false}"
        #expect(try holds(before, ["aws:currenttime": ["2026-12-20T00:00:00.000Z"], "aws:securetransport": ["false"]]))
        #expect(try !holds(before, ["aws:currenttime": ["2031-12-20T00:00:00Z"], "aws:securetransport": ["false"]]))
        let known = "\"ForAllValues:StringEquals\": {\"s3:RequestObjectTagKeys\": [\"a\", \"b\"]}"
        #expect(try holds(known, ["s3:requestobjecttagkeys": ["b", "a"]]) && holds(known, [:]))
        #expect(try !holds(known, ["s3:requestobjecttagkeys": ["b", "c"]]))
        #expect(try !policy(statement(condition: office)).isPublic)
        #expect(try policy(statement(condition: referer)).isPublic)
    }

    @Test(
        arguments: [
            "{\"Effect\": \"Allow\"}",
            "{\"Effect\": \"Maybe\", \"Principal\": \"*\", \"Action\": \"s3:*\", \"Resource\": \"*\"}",
            "{\"Effect\": \"Allow\", \"Principal\": \"*\", \"Action\": \"ec2:*\", \"Resource\": \"*\"}",
            "{\"Effect\": \"Allow\", \"Principal\": \"*\", \"Action\": \"s3:*\", \"Resource\": \"arn:aws:s3:::other/*\"}",
            "{\"Effect\": \"Allow\", \"Principal\": {\"AWS\": 1}, \"Action\": \"s3:*\", \"Resource\": \"*\"}",
            "{\"Effect\": \"Allow\", \"Principal\": \"*\", \"Action\": \"s3:*\", \"Resource\": \"*\", \"Conditions\": {}}",
            "{\"Effect\": \"Allow\", \"Principal\": \"*\", \"Action\": \"s3:*\", \"Resource\": \"*\", \"Condition\": {\"StringIs\": {\"aws:Referer\": \"x\"}}}",
            "{\"Effect\": \"Allow\", \"Principal\": \"*\", \"Action\": \"s3:*\", \"Resource\": \"*\", \"Condition\": {\"IpAddress\": {\"aws:SourceIp\": \"x\"}}}",
        ])
    func whatMakesNoSenseIsRefused(_ statement: String) {
        let error = #expect(throws: S3Error.self) { try policy(statement) }
        #expect(error?.code == .malformedPolicy)
    }

    /// However many stars there are, it takes no time to speak of.
    @Test func patternsAreMatchedInTime() {
        let text = [UInt8](repeating: 97, count: 4_000)
        #expect(!Wildcards.match(Array(String(repeating: "a*", count: 1_000).utf8) + [98], text))
        #expect(Wildcards.match(Array(String(repeating: "*a", count: 1_000).utf8), text))
        #expect(Wildcards.match(Array("**".utf8), []) && !Wildcards.match(Array("?".utf8), []))
    }
}
