import Access
import S3Protocol
import StorageWire

extension S3Call {
    /// The item that records the caller as the author of a configuration, to be stored together with it.
    ///
    /// - Parameters:
    ///   - others: the authors of the bucket's other configurations of this kind.
    ///   - buckets: all that the configuration reads or writes.
    func authorsItem(
        _ kind: RuleKind, id: [UInt8] = [], others: RuleAuthors = RuleAuthors(), buckets: [TableHead],
        of request: GatewayRequest
    ) throws(S3Error) -> ObjectHead.Header {
        let own = request.gateway.policySubjects.subject(of: identity, now: request.gateway.now())
        // As in `consultPolicy`, only an owner without policies of their own can always replace a bucket's policy.
        let isBound =
            policies?.hasRestrictions == true
            || buckets.contains { $0.item(S3Item.policyBindsOwner) != nil || !request.owns($0.account) }
        var connection: [String: [UInt8]] = [:]
        for key in RuleAuthor.connectionKeys { connection[key] = request.conditionValues(key, caller, nil)?.first }
        var authors = others
        authors.byID[id] = RuleAuthor(signer, hadDenials: own.hasPolicies, connection: isBound ? connection : nil)
        return ObjectHead.Header(
            name: kind.authorsItem, value: try GatewayRequest.stored(configuration: authors.stored))
    }
}
