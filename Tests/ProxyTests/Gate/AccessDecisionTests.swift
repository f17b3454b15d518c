import Access
import Ring
import S3Protocol
import StorageWire
import Testing

@testable import Proxy

/// Each transcript has the facts that the decision asks for, in order, and then its result.
@Suite struct AccessDecisionTests {
    private struct Context: AccessContext {
        let requester: Requester
        let api: API
        var swiftEnforcesPolicies = true
        var referrer: [UInt8]? { nil }
        var now: Timestamp { .never }
        let matchBudget = MatchBudget()

        init(_ user: TestProxy.User?, _ api: API) {
            requester = Requester(user.map { Requester.User($0.identity) })
            self.api = api
        }

        func service(keeping account: [UInt8]) -> Authorization.Service? { nil }
        func conditionValues(_ key: String, action: String, by principal: PolicyCaller?) -> [[UInt8]]? { nil }

        func subjects(in account: [UInt8]) -> [PolicySubject] {
            [PolicySubject(caller: requester.identity.map { PolicyCaller($0) })]
        }
    }

    private let version = VersionChoice.version(VersionID(Timestamp(ticks: 1)))
    private let readACL = ["X-Container-Read".bytes: "stranger"]
    private let deny = [S3Item.policy: Door.policy("Deny", on: "main")]

    private func transcript(
        _ action: AccessAction, _ context: Context, key: String? = "key", version: VersionChoice? = nil,
        bucket items: [[UInt8]: String] = [:], isCached: Bool = false, accountACL: String? = nil
    ) -> String {
        var head = TableHead(
            account: TestProxy.account, container: "main".bytes, policy: 0, created: .never, put: .never)
        head.metadata = items.map { TableHead.Item(name: $0.key, value: $0.value.bytes, timestamp: .never) }
        let bucket = ContainerFacts(of: HashRange.all.first, head: head)
        let access = AccessRequest(
            action: action, account: head.account, bucket: head.container, key: key?.bytes, version: version)
        var (facts, lines) = (AccessFacts(), [String]())
        if isCached { facts.bucket = bucket }
        while lines.count < 10 {
            do throws(AccessFacts.Missing) {
                switch try AccessDecision.decide(access, context, &facts) {
                case .failure(let error): lines.append("\(error.kind)")
                case .success(let grant):
                    let standing = grant.isByPolicy ? "by policy" : grant.isOwner ? "as owner" : "as guest"
                    lines.append(grant.objectMustGrant == nil ? standing : "if the object's ACL allows")
                }
                break
            } catch {
                lines.append(String("\(error)".prefix { $0 != "(" }))
                switch error {
                case .bucket: facts.bucket = bucket
                case .accountACL: facts.accountACL = .some(accountACL.map { AccountACL(stored: $0.bytes) })
                case .tags(let version): facts.tags.append((version, nil))
                case .acceptsNames, .uploadEncryption, .archive, .sourceVersion: break
                }
            }
        }
        return lines.joined(separator: ", ")
    }

    @Test(arguments: [API.s3, .swift]) func anOwnerNeedsOnlyTheBucket(_ api: API) {
        #expect(transcript(.putObject, Context(.owner, api), isCached: true) == "as owner")
        #expect(transcript(.putObject, Context(.owner, api)) == "bucket, as owner")
    }

    @Test(arguments: [API.s3, .swift]) func theAccountsACLIsReadLastAndOnlyForUsers(_ api: API) {
        #expect(transcript(.getObject, Context(.stranger, api), bucket: readACL) == "bucket, as guest")
        #expect(transcript(.putObject, Context(.stranger, api), bucket: readACL) == "bucket, accountACL, forbidden")
        #expect(transcript(.putObject, Context(nil, api)) == "bucket, unauthenticated")
    }

    @Test func versionsAreTheOwners() {
        let (swift, s3) = (Context(.stranger, .swift), Context(.stranger, .s3))
        let writeACL = ["X-Container-Write".bytes: "stranger"]
        #expect(transcript(.getObject, Context(.owner, .swift), version: version) == "bucket, as owner")
        #expect(transcript(.getObject, swift, version: version, bucket: readACL) == "bucket, forbidden")
        #expect(transcript(.getObject, s3, version: version, bucket: readACL) == "bucket, if the object's ACL allows")
        #expect(transcript(.deleteObject, s3, version: .unversioned, bucket: writeACL) == "bucket, forbidden")
        #expect(transcript(.deleteObject, swift, version: .unversioned, bucket: writeACL) == "bucket, as guest")
    }

    @Test func anObjectsACLCountsOnlyInS3AndNotThroughALink() {
        #expect(transcript(.getObject, Context(.stranger, .s3)) == "bucket, accountACL, if the object's ACL allows")
        #expect(transcript(.getObject, Context(.stranger, .swift)) == "bucket, accountACL, forbidden")
        #expect(transcript(.getLinkedObject, Context(.stranger, .s3)) == "bucket, accountACL, forbidden")
    }

    @Test(arguments: [API.s3, .swift]) func aDenyBindsTheOwner(_ api: API) {
        #expect(transcript(.getObject, Context(.owner, api), bucket: deny) == "bucket, forbidden")
        let condition =
            #""Condition": {"StringEquals": {"s3:ExistingObjectTag/secret": "yes"}}, "Action": "s3:GetObject""#
        let byTag = deny.mapValues { $0.replacing(#""Action": "s3:*""#, with: condition) }
        #expect(transcript(.getObject, Context(.owner, api), bucket: byTag) == "bucket, tags, as owner")
    }

    @Test func theSwiftAPITakesOnlyDenialsAndOnlyIfEnforced() {
        let allow = [S3Item.policy: Door.policy("Allow", on: "main")]
        #expect(transcript(.getObject, Context(nil, .s3), bucket: allow) == "bucket, by policy")
        #expect(transcript(.getObject, Context(nil, .swift), bucket: allow) == "bucket, unauthenticated")
        var lenient = Context(.owner, .swift)
        lenient.swiftEnforcesPolicies = false
        #expect(transcript(.getObject, lenient, bucket: deny) == "as owner")
    }

    @Test func anOwnerCanRepairAPolicyUnlessItBindsThem() {
        let (owner, binding) = (Context(.owner, .s3), deny.merging([S3Item.policyBindsOwner: "True"]) { $1 })
        #expect(transcript(.deleteBucketPolicy, owner, key: nil, bucket: deny) == "bucket, as owner")
        #expect(transcript(.deleteBucketPolicy, owner, key: nil, bucket: binding) == "bucket, forbidden")
    }

    @Test func aReadWriteAccountACLCannotRemoveProtections() {
        func asStranger(_ action: AccessAction, _ access: String) -> String {
            transcript(action, Context(.stranger, .s3), key: nil, accountACL: #"{"\#(access)": ["stranger"]}"#)
        }
        #expect(asStranger(.putBucketTagging, "read-write") == "bucket, accountACL, as guest")
        for action in [AccessAction.deleteBucketPolicy, .putPublicAccessBlock] {
            #expect(asStranger(action, "read-write") == "bucket, accountACL, forbidden")
            #expect(asStranger(action, "admin") == "bucket, accountACL, as owner")
        }
    }
}
