import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// The condition keys that describe the connection, the signature and the kind of write.
///
/// Source: Service Authorization Reference, "Condition keys for Amazon S3"; AWS global condition context keys.
extension GatewayRequest {
    /// Returns the value of a key, which is in lower case; `nil` if the request does not have it.
    func requestConditionValue(_ key: String, _ caller: PolicyCaller?) -> [UInt8]? {
        switch key {
        case "aws:userid": return caller.map { userID(of: $0) } ?? Array("anonymous".utf8)
        case "aws:principalisawsservice", "aws:viaawsservice": return caller.map { _ in Array("false".utf8) }
        case "aws:requestedregion": return facts?.head.item(S3Item.region) ?? Array("\(S3Region.name)".utf8)
        case "aws:resourceaccount", "s3:resourceaccount": return s3.home
        case "s3:tlsversion":
            return exchange.pipeline.flatMap { WebServerTLS.version(of: $0) }.map { Array($0.utf8) }
        case "s3:signatureage":
            guard let signed = s3.signed, signed.isPresigned || self is S3FormPost else { return nil }
            return signed.age(now: Int64(clamping: gateway.now())).map { Array("\($0)".utf8) }
        // A form upload ignores these headers, and any other value of If-None-Match lets a write replace an object.
        case "s3:if-match" where self is S3FormPost, "s3:if-none-match" where self is S3FormPost: return nil
        case "s3:if-match": return head.value(of: "if-match").flatMap { $0.isEmpty ? nil : $0 }
        case "s3:if-none-match":
            return head.value(of: "if-none-match").flatMap { $0.elementsEqual("*".utf8) ? $0 : nil }
        case "s3:objectcreationoperation":
            guard head.method == .put || head.method == .post else { return nil }
            let parameters = s3.parameters
            let isPreparation =
                parameters.contains("uploads") || (head.method == .put && parameters.contains("uploadId"))
            return Array("\(!isPreparation)".utf8)
        default: return nil
        }
    }

    /// Returns `s3:object-lock-remaining-retention-days` for a retain-until date. A day that has begun counts.
    func remainingRetentionDays(until date: [UInt8]) -> [UInt8]? {
        Moment.seconds(date).map { Array("\((max($0 - Int64(clamping: gateway.now()), 0) + 86_399) / 86_400)".utf8) }
    }

    /// The `UserId` of GetCallerIdentity. A federated session keeps its user's, so that a denial by it still binds.
    private func userID(of caller: PolicyCaller) -> [UInt8] {
        guard let user = s3.signer?.user else { return caller.user }
        guard let session = s3.signer?.session, !session.name.isEmpty, !session.isFederated else { return user.id }
        return user.id + [UInt8(ascii: ":")] + session.name
    }
}
