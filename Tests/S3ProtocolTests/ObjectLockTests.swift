import Testing

@testable import S3Protocol

@Suite struct ObjectLockTests {
    private func element(_ text: String) throws -> XMLElement { try XMLElement.parse(Array(text.utf8)) }

    private let none: Retention? = nil

    private func allows(_ old: Retention, _ new: Retention?, _ bypasses: Bool, _ now: Int64) -> Bool {
        old.allows(new, bypassesGovernance: bypasses, now: now)
    }

    @Test func governanceEndsForWhoeverMayBypassIt() {
        let retention = Retention(mode: .governance, until: 100)
        #expect(!allows(retention, none, false, 99))
        #expect(allows(retention, none, true, 99))
        #expect(allows(retention, none, false, 100))
        #expect(allows(retention, Retention(mode: .governance, until: 100), false, 0))
        #expect(!allows(retention, Retention(mode: .compliance, until: 100), false, 0))
        #expect(allows(retention, Retention(mode: .compliance, until: 100), true, 0))
        #expect(!allows(retention, Retention(mode: .governance, until: 99), false, 0))
    }

    @Test func complianceOnlyGrows() {
        let retention = Retention(mode: .compliance, until: 100)
        #expect(!allows(retention, none, true, 99))
        #expect(!allows(retention, Retention(mode: .governance, until: 200), true, 99))
        #expect(allows(retention, Retention(mode: .compliance, until: 101), false, 99))
    }

    @Test func documentsAndHeaders() throws {
        let text =
            "<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>1970-01-02T00:00:00Z</RetainUntilDate></Retention>"
        let retention = try Retention.parse(element(text), now: 0)
        #expect(retention == Retention(mode: .compliance, until: 86_400))
        #expect(try Retention.parse(element(text.replacing("00Z", with: "00")), now: 0) == retention)
        #expect(Retention(stored: retention?.stored ?? []) == retention)
        #expect(try Retention.parse(element("<Retention/>"), now: 0) == nil)
        #expect(throws: S3Error.self) { try Retention.parse(element(text), now: 86_400) }
        #expect(throws: S3Error.self) { try Retention.parse(element(text.replacing("COMPLIANCE", with: "x")), now: 0) }
        #expect(throws: S3Error.self) { try Retention(mode: Array("GOVERNANCE".utf8), until: nil, now: 0) }
        #expect(try Retention(mode: nil, until: nil, now: 0) == nil)
    }

    @Test func aBucketHasADefault() throws {
        func configuration(_ rule: String) throws -> LockConfiguration {
            try LockConfiguration(
                element(
                    "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>\(rule)</ObjectLockConfiguration>"
                ))
        }
        func rule(_ text: String) -> String {
            "<Rule><DefaultRetention><Mode>GOVERNANCE</Mode>\(text)</DefaultRetention></Rule>"
        }
        let years = try configuration(rule("<Years>2</Years>"))
        #expect(years.retention?.retention(from: 0) == Retention(mode: .governance, until: 730 * 86_400))
        for configuration in [years, try configuration(""), try configuration(rule("<Days>1</Days>"))] {
            #expect(LockConfiguration(stored: configuration.stored) == configuration)
        }
        let error = #expect(throws: S3Error.self) { try configuration(rule("<Days>0</Days>")) }
        #expect(error?.code == .invalidRetentionPeriod)
        #expect(throws: S3Error.self) { try configuration(rule("<Days>1</Days><Years>1</Years>")) }
    }

    @Test func publicAccess() throws {
        let text =
            "<PublicAccessBlockConfiguration><IgnorePublicAcls>true</IgnorePublicAcls></PublicAccessBlockConfiguration>"
        let block = try PublicAccessBlock(element(text))
        #expect(block.ignoresACLs && !block.blocksACLs && !block.blocksPolicy && !block.restrictsPolicy)
        #expect(PublicAccessBlock(stored: block.stored) == block)
        #expect(throws: S3Error.self) { try PublicAccessBlock(element(text.replacing(">true<", with: ">yes<"))) }
        let open = try AccessControlList(canned: Array("public-read".utf8), owner: [1], bucketOwner: [1])
        #expect(open.isPublic && open.withoutPublicGrants == .owned(by: [1]))
    }
}
