import Testing

@testable import S3Protocol

@Suite struct MinIOPolicyTests {
    private static let all = statement("Allow", "s3:*", "*")
    private static let alice = PolicyCaller(accounts: [], user: Array("a:alice".utf8))

    private static func statement(_ effect: String, _ action: String, _ resource: String, _ more: String = "") -> String
    {
        #"{"Effect":"\#(effect)","Action":["\#(action)"],"Resource":["arn:aws:s3:::\#(resource)"]\#(more)}"#
    }

    private static func document(_ statements: [String]) -> [UInt8] {
        Array(#"{"ID":"","Version":"2012-10-17","Statement":[\#(statements.joined(separator: ","))]}"#.utf8)
    }

    private func user(_ statements: String...) throws -> UserPolicy {
        let text = MinIOPolicy.translate(userPolicy: Self.document(statements))
        #expect(MinIOPolicy.translate(userPolicy: text) == text)
        try UserPolicy.check(text)
        return try UserPolicy(text)
    }

    private func bucket(_ statements: String...) throws -> BucketPolicy {
        let text = MinIOPolicy.translate(
            bucketPolicy: Self.document(statements), account: Array("AUTH_a".utf8), .strict)
        return try BucketPolicy(text, bucket: Array("b".utf8))
    }

    private func ask(_ action: String, _ resource: String, alias: PolicyQuestion.Alias? = nil) -> PolicyQuestion {
        var question = PolicyQuestion(action: action, resource: Array(resource.utf8), caller: Self.alice) { key in
            key == "aws:username" ? [Array("alice".utf8)] : nil
        }
        question.alias = alias
        return question
    }

    @Test func anActionCoversVersions() throws {
        let reader = try user(Self.statement("Allow", "s3:GetObject", "b/*"))
        #expect(reader.judge(ask("s3:GetObjectVersion", "b/k")) == .allowed)
        let denied = try user(Self.all, Self.statement("Deny", "s3:DeleteObject", "b/*"))
        #expect(denied.judge(ask("s3:DeleteObjectVersion", "b/k")) == .denied)
        let inverse = try user(#"{"Effect":"Allow","NotAction":"s3:GetObject","Resource":"*"}"#)
        #expect(inverse.judge(ask("s3:GetObjectVersion", "b/k")) == .silent)
    }

    @Test func anActionForVersionsAloneGrantsNothing() throws {
        let policy = try user(Self.statement("Allow", "s3:DeleteObjectVersion", "b/*"))
        #expect(policy.judge(ask("s3:DeleteObjectVersion", "b/k")) == .silent)
    }

    @Test func aDenialSparesSignedRequestsOnce() throws {
        let given = Self.document([Self.statement("Deny", "s3:GetObject", "b/*", #","Principal":"*""#)])
        let text = MinIOPolicy.translate(bucketPolicy: given, account: [], .anonymous)
        #expect(MinIOPolicy.translate(bucketPolicy: text, account: [], .anonymous) == text)
        #expect(try !BucketPolicy(text, bucket: Array("b".utf8)).deniesSignedRequests)
        #expect(try BucketPolicy(given, bucket: Array("b".utf8)).deniesSignedRequests)
    }

    @Test func whatIsStricterHereIsNamed() {
        func differences(_ statement: String) -> [String] {
            MinIOPolicy.differences(in: Self.document([statement]), ofUser: true)
        }
        #expect(differences(Self.all) == [] && differences(Self.statement("Deny", "s3:*", "b/*")) == [])
        #expect(differences(Self.statement("Allow", "s3:*", "b/${ldap:user}/*")) == ["ldap:user cannot be evaluated"])
        #expect(differences(Self.statement("Deny", "s3:ListBucket", "b")).count == 1)
    }

    @Test func theObjectsOfABucketIncludeTheBucketAndNothingElse() throws {
        #expect(try user(Self.statement("Allow", "s3:*", "b/*")).judge(ask("s3:ListBucket", "b")) == .allowed)
        #expect(try user(Self.statement("Allow", "s3:*", "b/k*")).judge(ask("s3:ListBucket", "b")) == .silent)
        #expect(try user(Self.statement("Allow", "s3:*", "*-x/*")).judge(ask("s3:GetObject", "b/k-x")) == .silent)
        #expect(try user(Self.statement("Allow", "s3:*", "b*/")).judge(ask("s3:GetObject", "b/k")) == .silent)
        let denied = try user(Self.all, Self.statement("Deny", "s3:*", "*-x/*"))
        #expect(denied.judge(ask("s3:ListBucket", "b-x")) == .denied)
    }

    @Test func otherServicesAndLooseFieldsAreAcceptedAndGrantNothing() throws {
        let policy = try user(
            #"{"Sid":"a","Effect":"Allow","Action":["admin:*"]}"#, #"{"Sid":"a","effect":"Allow","Action":["sts:*"]}"#,
            Self.statement("Allow", "s3:ForceDeleteBucket", "*", #","Principal":"*","NotAction":[],"Condition":null"#))
        #expect(policy.judge(ask("s3:DeleteBucket", "b")) == .silent)
        let role = Array("arn:aws:iam::AUTH_a:role/r".utf8)
        #expect(policy.judge(PolicyQuestion(action: "sts:AssumeRole", arn: role, caller: nil) { _ in nil }) == .silent)
    }

    @Test(arguments: [
        ("b/*", #","Condition":{"StringNotEquals":{"aws:groups":["staff"]}}"#),
        ("b/*", #","Condition":{"StringNotLike":{"s3:prefix":"${ldap:user}/*"}}"#), ("b/${ldap:username}/*", ""),
    ])
    func whatCannotBeEvaluatedNeverAllowsAndAlwaysDenies(resource: String, condition: String) throws {
        let question = ask("s3:GetObject", "b/alice/k")
        #expect(try user(Self.statement("Allow", "s3:*", resource, condition)).judge(question) == .silent)
        #expect(try user(Self.all, Self.statement("Deny", "s3:*", resource, condition)).judge(question) == .denied)
    }

    @Test func aUsersIDIsTheirName() throws {
        let policy = try user(Self.statement("Allow", "s3:*", "b/${aws:userid}/*"))
        #expect(policy.judge(ask("s3:GetObject", "b/alice/k")) == .allowed)
    }

    @Test func aBucketsPolicyOnlyGetsStricter() throws {
        let (anybody, named) = (#","Principal":{"AWS":["*"]}"#, #","Principal":{"AWS":["arn:aws:iam:::user/alice"]}"#)
        let download = Self.document([Self.statement("Allow", "s3:GetObject", "b/*", anybody)])
        #expect(MinIOPolicy.translate(bucketPolicy: download, account: [], .anonymous) == download)
        let question = ask("s3:GetObjectVersion", "b/k")
        #expect(try bucket(Self.statement("Deny", "s3:GetObject", "b/*", anybody)).judge(question) == .denied)
        #expect(try bucket(Self.statement("Allow", "s3:*", "b/*", named)).judge(question) == .silent)
        #expect(try bucket(Self.statement("Deny", "s3:*", "b/*", named)).judge(question) == .denied)
    }

    @Test func anAliasCountsOnlyWhereItIsSpelledOut() throws {
        let head = ask("s3:ListBucket", "b", alias: .headBucket)
        let policy = try user(Self.statement("Allow", "s3:HeadBucket", "b"))
        #expect(policy.judge(head) == .allowed && policy.judge(ask("s3:ListBucket", "b")) == .silent)
        let deletion = ask("s3:PutBucketCORS", "b", alias: .deleteBucketCORS)
        #expect(try user(Self.all, Self.statement("Deny", "s3:DeleteBucketCors", "b")).judge(deletion) == .denied)
        #expect(try user(Self.statement("Allow", "s3:Delete*", "b")).judge(deletion) == .silent)
    }

    @Test func aDenialHasNoWayAroundItThatMinIOLacks() throws {
        let unlisted = try user(
            Self.statement("Allow", "s3:ListBucket", "*"), Self.statement("Deny", "s3:ListBucket", "b"))
        #expect(unlisted.judge(ask("s3:ListBucketVersions", "b")) == .denied)
        #expect(unlisted.judge(ask("s3:ListBucketVersions", "c")) == .allowed)

        let closed = try user(Self.all, Self.statement("Deny", "s3:PutBucketPolicy", "b"))
        #expect(closed.judge(ask("s3:PutBucketAcl", "b")) == .denied)
        #expect(closed.judge(ask("s3:PutObjectAcl", "b/k")) == .denied)
        #expect(closed.judge(ask("s3:PutObjectAcl", "c/k")) == .allowed)

        let arn = Array("arn:aws:iam::AUTH_a:user/bea".utf8)
        var admin = PolicyQuestion(action: "admin:CreateUser", arn: arn, caller: nil) { _ in nil }
        admin.isAdminAction = true
        let everything = #"{"Effect":"Allow","Action":"*","Resource":"*"}"#
        #expect(try user(everything).judge(admin) == .allowed)
        #expect(try user(everything, Self.statement("Deny", "*", "*")).judge(admin) == .denied)
        #expect(try user(everything, Self.statement("Deny", "*", "b/*")).judge(admin) == .allowed)
    }

    @Test(arguments: [
        #""Action":"*","Resource":"*""#, #""NotAction":"admin:*","Resource":"*""#, #""Action":"sts:*","Resource":"*""#,
        #""Action":"*","NotResource":"arn:aws:s3:::b/*""#,
    ])
    func wildcardsDoNotReachIAM(fields: String) throws {
        let policy = try user(#"{"Effect":"Allow",\#(fields)}"#)
        let arn = Array("arn:aws:iam::AUTH_a:role/bea".utf8)
        for action in ["iam:AttachRolePolicy", "sts:AssumeRole"] {
            #expect(policy.judge(PolicyQuestion(action: action, arn: arn, caller: nil) { _ in nil }) == .silent)
        }
    }

    @Test func anUploadBringsItsTagsOnlyUnderMinIOsPolicies() throws {
        let writing = Self.statement("Allow", "s3:PutObject", "b/*")
        var question = ask("s3:PutObjectTagging", "b/k")
        #expect(try user(writing).judge(question) == .silent)
        question.substitute = .upload
        #expect(try user(writing).judge(question) == .allowed)
        #expect(try user(writing, Self.statement("Deny", "s3:PutObjectTagging", "*")).judge(question) == .denied)
        #expect(try UserPolicy(Self.document([writing])).judge(question) == .silent)
    }

    @Test func onlyACallerWhoseRightsAreMinIOsFollowsIt() throws {
        let (minio, amazon) = (try user(Self.all), try UserPolicy(Self.document([Self.all])))
        let denial = try UserPolicy(Self.document([Self.statement("Deny", "s3:ListAllMyBuckets", "*")]))
        #expect(CallerPolicies([minio, amazon], limits: [])?.followsMinIO == true)
        #expect(CallerPolicies([], limits: [minio])?.followsMinIO == true)
        #expect(CallerPolicies([amazon], limits: [minio])?.followsMinIO == false)
        #expect(CallerPolicies([minio, denial], limits: [])?.followsMinIO == false)
    }

    @Test func mistakesAreStillRefused() {
        let texts = [Self.statement("Deny", "s3:GetObjekt", "*"), #"{"Effect":"Deny","Action":"s3:*"}"#, "{"]
        for text in texts { #expect(throws: S3Error.self) { try user(text) } }
    }
}
