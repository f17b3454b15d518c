import Access
import Proxy
import S3Protocol
import StorageWire

extension BucketPermit {
    /// The item that records the requester as the author of a configuration, to be stored together with it.
    ///
    /// - Parameters:
    ///   - others: the authors of the bucket's other configurations of this kind.
    ///   - buckets: all that the configuration reads or writes; by default, this one.
    func authorsItem(
        _ kind: RuleKind, id: [UInt8] = [], others: RuleAuthors = RuleAuthors(), buckets: [TableHead]? = nil
    ) throws(S3Error) -> ObjectHead.Header {
        let requester = request.requester
        let buckets = buckets ?? facts.map { [$0.head] } ?? []
        let subject = request.gateway.policySubjects.subject(of: requester.identity, now: request.gateway.now())
        // As in `AccessDecision`, only an owner without policies of their own can always replace a bucket's policy.
        let isBound =
            requester.policies?.hasRestrictions == true
            || buckets.contains { $0.item(S3Item.policyBindsOwner) != nil || !requester.owns($0.account) }
        var connection: [String: [UInt8]] = [:]
        for key in RuleAuthor.connectionKeys {
            connection[key] = request.gate.conditionValues(key, action: "", by: requester.principal)?.first
        }
        var authors = others
        authors.byID[id] = RuleAuthor(
            requester.signer, hadDenials: subject.hasPolicies, connection: isBound ? connection : nil)
        return try ObjectHead.Header(name: kind.authorsItem, configuration: authors.stored)
    }
}
