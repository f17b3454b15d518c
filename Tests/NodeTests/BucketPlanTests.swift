import Access
import Daemon
import JSON
import PlatformKit
import Proxy
import Testing

@testable import CloudRuntime
@testable import SiteRecovery

@Suite("Buckets in the plan of a recovery")
struct BucketPlanTests {
    private static let complete = """
        <DeleteMarkerReplication><Status>Enabled</Status></DeleteMarkerReplication>\
        <Destination><Bucket>arn:ringfort:replication::far:copy</Bucket></Destination>
        """

    /// - Parameter name: empty for the account.
    private func bucket(
        filter: String?, account: String = "AUTH_a", name: String = "b", items more: [String: String] = [:]
    )
        throws -> CatalogEntry
    {
        func encoded(_ text: String) -> JSONValue {
            .string(String(decoding: ByteText.base64(Array(text.utf8)), as: UTF8.self))
        }
        let rule = filter.map { "<Status>Enabled</Status><Priority>1</Priority><Filter>\($0)</Filter>\(Self.complete)" }
        let document = rule.map {
            "<ReplicationConfiguration><Role></Role><Rule>\($0)</Rule></ReplicationConfiguration>"
        }
        var settings = more
        settings["s3-replication"] = document
        let items = settings.map { JSONValue.array([encoded($0.key), encoded($0.value)]) }
        let record = JSONValue.object([
            JSONMember("account", .string(account)), JSONMember("bucket", .string(name)),
            JSONMember("policy", .string("Gold")), JSONMember("objects", .integer(3)),
            JSONMember("bytes", .integer(2048)), JSONMember("s3_name", .bool(true)), JSONMember("items", .array(items)),
        ])
        return try CatalogEntry(record: record)
    }

    private func details(_ lost: CatalogEntry, present: CatalogEntry? = nil, isDrill: Bool = false) -> [String] {
        var request = Recovery.Request()
        request.isDrill = isDrill
        request.storagePolicies = ["gold"]
        var plan = BucketPlan(request)
        if let present { plan.add(present: present) }
        plan.add(lost: lost)
        return plan.notes.map(\.detail)
    }

    @Test func namesWhatIsLost() throws {
        #expect(try details(bucket(filter: "")) == [])
        #expect(try details(bucket(filter: nil)).first?.hasSuffix("Lost: 3 object(s), 2.0 KiB") == true)
        let linked = try details(bucket(filter: nil, items: ["s3-site-id": "1"]))
        #expect(linked.first?.contains("Lost unless a linked site has them") == true)
        let partial = try details(bucket(filter: "<Prefix>logs/</Prefix>"))
        #expect(partial == ["its replica has only the objects with the prefix logs/"])
        #expect(try details(bucket(filter: ""), isDrill: true).first?.hasSuffix("would come from far/copy") == true)
    }

    @Test func aRuleWithoutExistingObjectsIsNamedHoweverEarlyItCame() throws {
        let lost = try bucket(filter: "", items: ["s3-replication-starts": "far/copy=1"])
        #expect(details(lost).first?.hasPrefix("its replica lacks any versions from before") == true)
    }

    @Test func anAccountsConflictingQuotaIsNamed() throws {
        let (bytes, count) = ("X-Account-Quota-Bytes", "X-Account-Quota-Count")
        let lost = try bucket(filter: nil, name: "", items: [bytes: "1", count: "5"])
        let present = try bucket(filter: nil, name: "", items: [bytes: "2", count: "5", "X-Account-Meta-Own": "1"])
        #expect(details(lost, present: present) == ["keeps this cloud's \(bytes)"])
        #expect(details(lost) == [])
    }

    @Test func whatThisCloudHasPrevails() throws {
        let lost = try bucket(filter: "")
        #expect(details(lost, present: lost) == ["it stays as this cloud has it"])
        let other = try bucket(filter: nil, account: "AUTH_other")
        #expect(details(lost, present: other).first?.hasSuffix("its name is taken") == true)
    }

    @Test func theStoredPlanNamesOnlySomeBuckets() {
        let recovery = Recovery(Recovery.Request(), clusterKey: ClusterKey(secret: [1]), world: .system(clock: .system))
        for number in 0..<1_005 { recovery.note(.skipped, RecoveryPlan.bucketKind, id: "", name: "\(number)", "") }
        let stored = recovery.plan.abridged.abridged
        #expect(stored.notes.count == 1_001 && stored.notes.last?.detail.hasPrefix("5 more") == true)
    }
}
