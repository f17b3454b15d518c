import Testing

@testable import S3Protocol

@Suite struct PolicyValidationTests {
    private static let bucket = Array("b".utf8)
    private static let allowsReads = #"{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"*"}"#

    private static func statement(_ effect: String, _ condition: String, resource: String = "*") -> String {
        #"{"Effect":"\#(effect)","Principal":"*","Action":"s3:GetObject","Resource":"\#(resource)","#
            + #""Condition":{\#(condition)}}"#
    }

    private static func document(_ statements: String...) -> [UInt8] {
        Array(#"{"Version":"2012-10-17","Statement":[\#(statements.joined(separator: ","))]}"#.utf8)
    }

    private func refusal(_ text: [UInt8]) -> String {
        do { _ = try BucketPolicy(text, bucket: Self.bucket) } catch { return error.message }
        return "accepted"
    }

    /// A policy is stored as it was sent, so these are also the bytes that version 0.7 stored.
    private func judge(
        _ stored: [UInt8], _ values: [String: String] = [:], key: String = "k", isByOwner: Bool = false
    ) throws -> PolicyVerdict {
        var question = PolicyQuestion(action: "s3:GetObject", resource: Array("b/\(key)".utf8), caller: nil) { name in
            values[name].map { [Array($0.utf8)] }
        }
        question.isByOwner = isByOwner
        return try BucketPolicy(stored: stored, bucket: Self.bucket).judge(question)
    }

    private static let request = [
        "aws:securetransport": "false", "aws:sourceip": "10.1.2.3", "s3:max-keys": "5", "aws:referer": "r",
        "aws:currenttime": "2030-06-01T00:00:00.000Z",
    ]

    @Test(arguments: [
        (#""Bool":{"aws:SecureTransport":"no"}"#, #"takes true or false, not "no""#),
        (#""StringEquals":{"aws:SecureTransport":"False"}"#, #"not "False""#),
        (#""Null":{"aws:Referer":"yes"}"#, #"not "yes""#),
        (#""NumericLessThan":{"s3:max-keys":"1,000"}"#, #"takes a number, not "1,000""#),
        (#""NumericNotEquals":{"s3:max-keys":"nan"}"#, #"not "nan""#),
        (#""DateGreaterThan":{"aws:CurrentTime":"01/02/2030"}"#, #"not "01/02/2030""#),
        (#""DateLessThan":{"aws:CurrentTime":"20300101"}"#, #"not "20300101""#),
        (#""StringNotEquals":{"aws:SourceIp":"10.0.0.0/8"}"#, "use IpAddress"),
        (#""Bool":{"aws:SourceIp":"true"}"#, "can't be used with"),
        (#""StringNotEquals":{"s3:x-amz-server-side-encrypton":"AES256"}"#, "encrypton"),
        (#""StringNotEquals":{"aws:Referer":"${aws:usernam}"}"#, "aws:usernam"),
    ])
    func anUnreadableConditionIsRefusedAndGrantsNothingIfStored(_ condition: String, _ named: String) throws {
        let allow = Self.document(Self.statement("Allow", condition))
        #expect(refusal(allow).contains(named))
        #expect(try judge(allow, Self.request) == .silent)
        #expect(try judge(Self.document(Self.allowsReads, Self.statement("Deny", condition)), Self.request) == .denied)
    }

    @Test func anUnreadableDenialLeavesTheRestAlone() throws {
        let denial = Self.statement("Deny", #""Bool":{"aws:SecureTransport":"no"}"#, resource: "arn:aws:s3:::b/secret")
        let stored = Self.document(Self.allowsReads, denial)
        #expect(try judge(stored, Self.request, key: "secret") == .denied)
        #expect(try judge(stored, Self.request, key: "secret", isByOwner: true) == .allowed)
        #expect(try judge(stored, Self.request, key: "other") == .allowed)
    }

    @Test func aRepeatedKeyAllowsOnlyWhatEveryValueAllows() throws {
        let conditions = #""StringLike":{"aws:Referer":"ours*"},"StringLike":{"aws:UserAgent":"curl*"}"#
        let allow = Self.document(Self.statement("Allow", conditions))
        #expect(refusal(allow).contains(#"the key "StringLike" is repeated"#))
        #expect(try judge(allow, ["aws:useragent": "curl"]) == .silent)
        #expect(try judge(allow, ["aws:referer": "ours"]) == .silent)
        #expect(try judge(allow, ["aws:useragent": "curl", "aws:referer": "ours"]) == .allowed)
        let deny = Self.document(Self.allowsReads, Self.statement("Deny", conditions))
        #expect(try judge(deny, ["aws:referer": "ours"]) == .denied)
        #expect(try judge(deny) == .allowed)
    }

    @Test func misplacedFieldsAndUnknownActionsAreNamed() throws {
        let misplaced = Array(
            #"{"Statement":\#(Self.allowsReads),"Condition":{"Bool":{"aws:SecureTransport":true}}}"#.utf8)
        #expect(refusal(misplaced) == #"Unknown field "Condition""#)
        #expect(try judge(misplaced) == .silent)
        #expect(try judge(Array(#"{"Statement":\#(Self.allowsReads),"Comment":"public"}"#.utf8)) == .allowed)
        let inverse = Self.document(#"{"Effect":"Allow","Principal":"*","NotAction":"s3:GetObjekt","Resource":"*"}"#)
        #expect(refusal(inverse).contains("s3:GetObjekt"))
        #expect(try judge(inverse) == .silent)
    }

    @Test(arguments: [
        "2030-01-01", "2030-01-01T01:00:00+01:00", "2029-12-31T19:00-0500", "1893456000",
        "2030-01-01t00:00:00,5z",
    ])
    func datesAreReadInEverySpelling(_ date: String) throws {
        let policy = Self.document(Self.statement("Allow", #""DateEquals":{"aws:CurrentTime":"\#(date)"}"#))
        #expect(refusal(policy) == "accepted")
        #expect(try judge(policy, ["aws:currenttime": "2030-01-01T00:00:00.000Z"]) == .allowed)
        #expect(try judge(policy, ["aws:currenttime": "2030-01-01T00:00:01.000Z"]) == .silent)
    }

    @Test func variablesStandForThemselves() throws {
        let policy = Self.document(Self.statement("Allow", "", resource: "arn:aws:s3:::b/${aws:Referer, 'none'}/${*}*"))
        #expect(try judge(policy, key: "none/*x") == .allowed)
        #expect(try judge(policy, key: "none/x") == .silent)
        #expect(try judge(policy, ["aws:referer": "a?"], key: "a?/*") == .allowed)
        #expect(try judge(policy, ["aws:referer": "a?"], key: "ab/*") == .silent)
    }

    @Test func wildcardsAgreeWithTheirDefinition() {
        func defined(_ pattern: ArraySlice<UInt8>, _ text: ArraySlice<UInt8>) -> Bool {
            guard let first = pattern.first else { return text.isEmpty }
            if first == UInt8(ascii: "*") {
                return defined(pattern.dropFirst(), text) || (!text.isEmpty && defined(pattern, text.dropFirst()))
            }
            return !text.isEmpty && (first == UInt8(ascii: "?") || first == text.first)
                && defined(pattern.dropFirst(), text.dropFirst())
        }
        func words(_ alphabet: String, upTo length: Int) -> [[UInt8]] {
            guard length > 0 else { return [[]] }
            return [[]] + words(alphabet, upTo: length - 1).flatMap { word in alphabet.utf8.map { word + [$0] } }
        }
        let texts = words("ab", upTo: 4)
        for pattern in words("ab*?", upTo: 5) {
            let compiled = Wildcards(pattern)
            let wrong = texts.filter { compiled.matches($0, MatchBudget()) != defined(pattern[...], $0[...]) }
            #expect(wrong.isEmpty, "\(String(decoding: pattern, as: UTF8.self))")
        }
    }

    @Test func aRequestThatExceedsTheBudgetIsDenied() throws {
        let patterns = (0..<200).map { "\"*${aws:UserAgent}\($0)*\"" }.joined(separator: ",")
        let policy = Self.document(
            Self.allowsReads, Self.statement("Deny", #""StringLike":{"aws:Referer":[\#(patterns)]}"#))
        let long = String(repeating: "a", count: 4000)
        #expect(try judge(policy, ["aws:useragent": "curl", "aws:referer": long]) == .allowed)
        #expect(try judge(policy, ["aws:useragent": long, "aws:referer": long + long]) == .denied)
    }
}
