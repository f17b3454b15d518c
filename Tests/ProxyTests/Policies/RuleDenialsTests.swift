import Access
import Ring
import S3Protocol
import StorageWire
import Testing

@testable import Proxy

@Suite struct RuleDenialsTests {
    private let account = Array("AUTH_photos".utf8)
    private let key = Array("secret/may".utf8)
    private let toBob = #""Principal": {"AWS": "arn:aws:iam::AUTH_photos:user/bob"}"#
    private let toAll = #""Principal": "*""#

    private var bob: RuleAuthor {
        RuleAuthor(identity: RuleAuthor.identity(user: Array("photos:bob".utf8), accounts: [account]))
    }

    private func policy(_ effect: String = "Deny", _ action: String, _ more: String...) -> [UInt8] {
        let fields = [#""Effect": "\#(effect)", "Action": "s3:\#(action)", "Resource": "*""#] + more
        return Array(#"{"Version": "2012-10-17", "Statement": [{\#(fields.joined(separator: ", "))}]}"#.utf8)
    }

    private func bucket(_ items: [[UInt8]: [UInt8]?]) -> ContainerFacts {
        var head = TableHead(account: account, container: Array("b".utf8), policy: 0, created: .never, put: .never)
        head.metadata = items.compactMap { name, value in
            value.map { TableHead.Item(name: name, value: $0, timestamp: .never) }
        }
        return ContainerFacts(of: HashRange.all.first, head: head)
    }

    private func denials(
        _ kind: RuleKind = .replication, by author: RuleAuthor?, _ policy: [UInt8]? = nil, own: [UserPolicy] = []
    ) -> RuleDenials {
        let authors = author.map { RuleAuthors(byID: [[]: $0]).stored }
        let source = bucket([S3Item.policy: policy, kind.authorsItem: authors])
        return RuleDenials(kind, of: source.head, policy: source.policy, now: .never) {
            PolicySubject(caller: $0.identity.map { PolicyCaller($0) }, denials: own)
        }
    }

    private func reads(_ denials: RuleDenials, tags: TagSet? = nil) -> Bool {
        denials.denial(toRead: key, tags: tags) == nil
    }

    @Test func aRuleActsAsItsAuthorOrAsTheOwner() throws {
        #expect(reads(denials(by: bob)))
        #expect(!reads(denials(by: bob, policy("Deny", "Get*", toBob))))
        #expect(reads(denials(by: nil, policy("Deny", "Get*", toBob))))
        #expect(!reads(denials(by: nil, policy("Deny", "GetObject", toAll))))
        #expect(!reads(denials(by: bob, own: [try UserPolicy(policy("Deny", "GetObjectVersion"))])))
    }

    @Test func deletingARestrictedAuthorLiftsNothing() {
        var author = bob
        author.hadDenials = true
        #expect(!reads(denials(by: author)))
    }

    @Test func onlyABoundAuthorIsJudgedByTheirConnection() {
        let withoutTLS = #""Condition": {"Bool": {"aws:SecureTransport": "false"}}"#
        let elsewhere = #""Condition": {"NotIpAddress": {"aws:SourceIp": "192.0.2.0/24"}}"#
        for condition in [withoutTLS, elsewhere] {
            let text = policy("Deny", "*", toAll, condition)
            #expect(reads(denials(by: nil, text)))
            var author = bob
            #expect(reads(denials(by: author, text)))
            author.connection = ["aws:sourceip": Array("192.0.2.1".utf8), "aws:securetransport": Array("true".utf8)]
            #expect(reads(denials(by: author, text)))
            author.connection = ["aws:sourceip": Array("10.0.0.1".utf8), "aws:securetransport": Array("false".utf8)]
            #expect(!reads(denials(by: author, text)))
        }
    }

    @Test func tagsCountWhereDataIsRead() throws {
        let unlessOpen = #""Condition": {"StringNotEquals": {"s3:ExistingObjectTag/open": "yes"}}"#
        let denials = denials(by: bob, policy("Deny", "GetObject", toAll, unlessOpen))
        #expect(reads(denials, tags: try TagSet(query: Array("open=yes".utf8))))
        #expect(!reads(denials, tags: try TagSet(query: [])))
        #expect(reads(denials, tags: nil))
    }

    @Test func aSessionLimitsReplicationAndDeniesTheRest() {
        var author = bob
        author.sessionPolicies = [policy("Allow", "Put*")]
        #expect(!reads(denials(by: author)))
        #expect(denials(.lifecycle, by: author).denial(of: ["DeleteObject"], key: key) == nil)
        author.sessionPolicies = [policy("Deny", "Delete*")]
        #expect(denials(.lifecycle, by: author).denial(of: ["DeleteObject"], key: key) != nil)
        author.sessionPolicies = [policy("Allow", "*", #""Condition": {"Bool": {"aws:SecureTransport": "true"}}"#)]
        #expect(reads(denials(by: author)))
    }

    @Test(arguments: ["lifecycle", "logging"])
    func theBucketsOwnWorkIsStoppedOnlyByADenyForItsAuthor(_ name: String) throws {
        let kind = try #require(RuleKind(rawValue: name))
        func acts(_ denials: RuleDenials) -> Bool { denials.denial(of: ["DeleteObject"], key: key) == nil }
        let forAll = policy("Deny", "*", toAll)
        #expect(acts(denials(kind, by: nil, forAll)))
        #expect(acts(denials(kind, by: bob, forAll)))
        #expect(!acts(denials(kind, by: bob, policy("Deny", "*", toBob))))
        #expect(!acts(denials(kind, by: bob, forAll, own: [try UserPolicy(policy("Deny", "*"))])))
    }

    @Test func aReplicaNeedsWhatAClientWouldNeed() {
        func denied(_ object: ObjectHead, over existing: ObjectHead? = nil, by policy: [UInt8]) -> String? {
            denials(by: bob).denial(toWrite: object, over: existing, key: key, in: bucket([S3Item.policy: policy]))?
                .action
        }
        let plain = ObjectHead(
            account: account, container: [], object: key, size: 0, etag: [], contentType: [])
        var marker = plain
        marker.contentType = StoredType.deleteMarker
        #expect(denied(plain, by: policy("Deny", "Replicate*", toBob)) == "ReplicateObject")
        #expect(denied(plain, by: policy("Deny", "Delete*", toAll)) == nil)
        #expect(denied(marker, by: policy("Deny", "Delete*", toAll)) == "DeleteObject")
        let tagged = plain.with(S3Item.tags, Array("a=1".utf8))
        let noTagging = policy("Deny", "PutObjectTagging", toAll)
        #expect(denied(tagged, over: tagged, by: noTagging) == nil)
        #expect(denied(plain, over: tagged, by: noTagging) == "PutObjectTagging")
        let unencrypted = #""Condition": {"Null": {"s3:x-amz-server-side-encryption": "true"}}"#
        let encrypted = plain.with(S3Item.encryption, Array("AES256 00".utf8))
        #expect(denied(plain, by: policy("Deny", "PutObject", toAll, unencrypted)) == "PutObject")
        #expect(denied(encrypted, by: policy("Deny", "PutObject", toAll, unencrypted)) == nil)
    }

    @Test func authorsAreReadAsTheyWereStored() {
        let groups = Set((0...RuleAuthor.maxPrincipals).map { IdentityPrincipal(.group, id: "g\($0)") })
        let user = IdentityPrincipal(.user, id: "u")
        let identity = RuleAuthor.identity(
            user: Array("u".utf8), name: Array("ann".utf8), project: account, accounts: [account],
            principals: groups.union([user]))
        #expect(identity.principals == [user, .unlistedGroups])
        let ann = RuleAuthor(
            identity: identity, storeUser: .init(id: [65], arn: [66], isOfProject: true), sessionName: [67],
            hadDenials: true, sessionPolicies: [policy("Allow", "*")], claims: ["jwt:sub": [key]],
            connection: [:])
        let authors = RuleAuthors(byID: [[97]: ann, [98]: bob, [99]: ann, [100]: RuleAuthor()])
        #expect(RuleAuthors(.inventory, of: bucket([RuleKind.inventory.authorsItem: authors.stored]).head) == authors)
    }
}
