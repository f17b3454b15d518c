import Access
import HTTPServer
import NIOCore
package import S3Protocol
import StorageWire

/// Describes a request to `AccessDecision`.
extension Gate: AccessContext {
    var requester: Requester { request.requester }
    var api: API { request.call.api }
    var swiftEnforcesPolicies: Bool { request.loop.swiftEnforcesPolicies }
    var referrer: [UInt8]? { request.head.value(of: "referer") }
    var now: Timestamp { request.now }

    var matchBudget: MatchBudget {
        let budget = request.matchBudget ?? MatchBudget()
        request.matchBudget = budget
        return budget
    }

    func service(keeping account: [UInt8]) -> Authorization.Service? {
        guard let prefix = request.loop.settings?.servicePrefix, account.starts(with: prefix) else { return nil }
        let (gateway, head) = (request.gateway, request.head)
        let service = head.value(of: "x-service-token").flatMap { gateway.users.verify($0, now: gateway.now()) }
        return Authorization.Service(
            account: StorageAccount.resellerPrefix + account.dropFirst(prefix.count),
            isPresent: service.map { $0.isService && $0.mayMake(head) } ?? false)
    }

    func subjects(in account: [UInt8]) -> [PolicySubject] {
        let (subjects, now) = (request.gateway.policySubjects, request.gateway.now())
        guard requester.pass == nil else { return subjects.keyHolders(of: account, now: now) }
        return [subjects.subject(of: requester.identity, now: now)]
    }

    /// The values of a condition key, which is one of `ConditionKeys` in lower case.
    ///
    /// Source: Service Authorization Reference, "Condition keys for Amazon S3"; AWS global condition context keys.
    package func conditionValues(_ key: String, action: String, by principal: PolicyCaller?) -> [[UInt8]]? {
        if let value = connectionValue(key) { return [value] }
        if let values = request.call.conditionValues(key, action: action, of: request) { return values }
        guard api == .s3 else { return nil }
        return requester.conditionValues(key, as: principal) ?? signatureValue(key).map { [$0] }
    }

    private func connectionValue(_ key: String) -> [UInt8]? {
        switch key {
        case "aws:referer": referrer
        case "aws:useragent": request.head.value(of: "user-agent")
        case "aws:sourceip": request.exchange.remoteAddress?.ipAddress.map { Array($0.utf8) }
        case "aws:securetransport": Array("\(request.isEncrypted)".utf8)
        case "s3:tlsversion": request.exchange.pipeline.flatMap { WebServerTLS.version(of: $0) }.map { Array($0.utf8) }
        default: nil
        }
    }

    /// For the Swift API, `PolicyDenials` has these.
    private func signatureValue(_ key: String) -> [UInt8]? {
        let signature = requester.signature
        let text: String?
        switch key {
        case "aws:currenttime": return SwiftTimestamp.s3(now.ticks)
        case "aws:resourceaccount", "s3:resourceaccount": return requester.home
        case "aws:requestedregion":
            return request.bucket?.head.item(S3Item.region) ?? Array("\(S3Item.defaultRegion)".utf8)
        case "aws:tokenissuetime":
            // An earlier release has not recorded it. Such a session counts as older than any date.
            return requester.signer?.session.map {
                SwiftTimestamp.s3(($0.origin?.issued ?? 0) * SwiftTimestamp.ticksPerSecond)
            }
        case "aws:epochtime": text = "\(request.gateway.now())"
        case "s3:authtype": text = signature.map { $0.isPresigned ? "REST-QUERY-STRING" : "REST-HEADER" }
        case "s3:signatureversion": text = signature.map { $0.isVersion4 ? "AWS4-HMAC-SHA256" : "AWS" }
        case "s3:signatureage" where signature?.isPresigned == true:
            text = signature?.age(now: Int64(clamping: request.gateway.now())).map { "\($0)" }
        default: text = nil
        }
        return text.map { Array($0.utf8) }
    }
}

extension Requester {
    /// The condition keys that say who asks.
    static let principalKeys: Set = [
        "aws:principalarn", "aws:principalaccount", "aws:username", "aws:userid", "aws:principaltype",
        "aws:principalisawsservice", "aws:viaawsservice",
    ]

    /// The values of one of `principalKeys` in the S3 API; `nil` for any other key.
    func conditionValues(_ key: String, as principal: PolicyCaller?) -> [[UInt8]]? {
        switch key {
        // With its path and without, as among principals.
        case "aws:principalarn": principal.map { $0.conditionARNs(first: signer?.user?.arn ?? $0.projectARN ?? $0.arn) }
        case "aws:principalaccount": principal.map { [home ?? $0.projectAccount ?? $0.home] }
        case "aws:username": principal.flatMap { $0.isRole ? nil : [$0.conditionName] }
        case "aws:userid": [principal.map(userID) ?? Array("anonymous".utf8)]
        case "aws:principaltype": [Array((principal.map { $0.isRole ? "AssumedRole" : "User" } ?? "Anonymous").utf8)]
        case "aws:principalisawsservice", "aws:viaawsservice": principal.map { _ in [Array("false".utf8)] }
        default: nil
        }
    }

    /// The `UserId` of GetCallerIdentity. A federated session keeps its user's, so that a denial by it still binds.
    private func userID(of principal: PolicyCaller) -> [UInt8] {
        guard let user = signer?.user else { return principal.user }
        guard let session = signer?.session, !session.name.isEmpty, !session.isFederated else {
            return user.id
        }
        return user.id + [UInt8(ascii: ":")] + session.name
    }
}
