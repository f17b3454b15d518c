import Access
import HTTPServer
import S3Protocol
import StorageWire

/// Applies the `Deny` statements of policies, and `BlockPublicAcls`, to containers and accounts.
extension GatewayRequest {
    /// - Parameters:
    ///   - container: empty for an action on the account.
    ///   - table: the container's head; `nil` if it does not exist.
    func denial(
        of action: String, onContainer container: [UInt8], _ table: TableHead?,
        values: @autoclosure () -> [String: [UInt8]] = [:]
    ) -> OperationError? {
        guard loop.swiftEnforcesPolicies, hasUserPolicies || table?.storedItem(S3Item.policy) != nil, let account
        else { return nil }
        let denials = PolicyDenials(
            subjects: policySubjects(in: account), account: account, bucket: container, head: table,
            policy: table?.bucketPolicy, now: timestampNow)
        return denial(of: action, by: denials, values: values())
    }

    /// For a listing with the request's parameters, or for HEAD without a query.
    func denial(ofListing action: String, _ table: TableHead, _ query: ListingQuery?) -> OperationError? {
        denial(of: action, onContainer: table.container, table, values: query.map(conditionValues(ofListing:)) ?? [:])
    }

    private func conditionValues(ofListing query: ListingQuery) -> [String: [UInt8]] {
        let parameters = (try? parameters()) ?? QueryParameters()
        var values: [String: [UInt8]] = [:]
        if query.path != nil || parameters.contains("prefix") { values["s3:prefix"] = query.effectivePrefix }
        if query.path != nil || parameters.contains("delimiter") { values["s3:delimiter"] = query.effectiveDelimiter }
        if parameters.contains("limit") { values["s3:max-keys"] = Array("\(query.limit)".utf8) }
        return values
    }

    /// For PUT or POST of a container: each header counts as the S3 action that configures the same thing.
    func denial(of update: MetadataUpdate, _ container: [UInt8], _ table: TableHead?) -> OperationError? {
        guard loop.swiftEnforcesPolicies else { return nil }
        if head.method == .put, let denial = denial(of: "CreateBucket", onContainer: container, table) { return denial }
        for change in update.changes {
            let action = Self.action(configuring: change.name)
            var values: [String: [UInt8]] = [:]
            if action == "PutBucketAcl", let text = change.value {
                let isWrite = change.name.equals("X-Container-Write")
                if ContainerACL(stored: text, for: isWrite ? .write : .read).isPublic {
                    if table?.publicAccess?.blocksACLs ?? false {
                        return OperationError(.forbidden, "Public ACLs are blocked by the BlockPublicAcls setting")
                    }
                    values["s3:x-amz-acl"] = Array((isWrite ? "public-read-write" : "public-read").utf8)
                }
            }
            if let denial = denial(of: action, onContainer: container, table, values: values) { return denial }
        }
        return nil
    }

    private static let configurationActions: [(headerPrefix: StaticString, action: String)] = [
        ("X-Container-Read", "PutBucketAcl"), ("X-Container-Write", "PutBucketAcl"),
        ("X-Container-Meta-Temp-Url-Key", "PutBucketAcl"), ("X-Container-Sync-", "PutReplicationConfiguration"),
        ("X-Versions-", "PutBucketVersioning"), ("X-History-", "PutBucketVersioning"),
        ("X-Container-Meta-Access-Control-", "PutBucketCORS"), ("X-Container-Meta-Web-", "PutBucketWebsite"),
    ]

    private static func action(configuring header: [UInt8]) -> String {
        configurationActions.first { header.hasPrefixIgnoringCase($0.headerPrefix) }?.action ?? "PutBucketTagging"
    }
}
