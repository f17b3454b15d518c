import Access
import HTTPServer
import Proxy
import S3Protocol
import StorageWire

/// The condition keys that describe what an S3 request asks for.
///
/// Source: Service Authorization Reference, "Condition keys for Amazon S3".
extension S3Call {
    private static let requestTag = "s3:requestobjecttag/"

    func conditionValues(_ key: String, action: String, of request: ProxyRequest) -> [[UInt8]]? {
        if key == "s3:requestobjecttagkeys" { return requestedTags(request).map { $0.tags.map(\.key) } }
        if key.hasPrefix(Self.requestTag) {
            return requestedTags(request)?.values(named: key.dropFirst(Self.requestTag.count))
        }
        return conditionValue(key, of: request).map { [$0] }
    }

    private func conditionValue(_ key: String, of request: ProxyRequest) -> [UInt8]? {
        let (head, signature) = (request.head, request.requester.signature)
        let now = Int64(clamping: request.gateway.now())
        var retainUntil: [UInt8]? { header("x-amz-object-lock-retain-until-date", request).map { Retention.zoned($0) } }
        switch key {
        case "s3:prefix": return parameters.value(of: "prefix").map { Array($0) }
        case "s3:delimiter": return parameters.value(of: "delimiter").map { Array($0) }
        case "s3:max-keys": return parameters.value(of: "max-keys").map { Array($0) }
        case "s3:versionid": return parameters.value(of: "versionId").map { Array($0) }
        case "s3:authtype" where isForm: return signature.map { _ in Array("POST".utf8) }
        case "s3:signatureage" where isForm: return signature?.age(now: now).map { Array("\($0)".utf8) }
        // A form upload ignores these headers, and any other value of If-None-Match lets a write replace an object.
        case "s3:if-match": return head.value(of: "if-match").flatMap { isForm || $0.isEmpty ? nil : $0 }
        case "s3:if-none-match": return head.value(of: "if-none-match").flatMap { !isForm && $0.equals("*") ? $0 : nil }
        case "s3:objectcreationoperation":
            guard head.method == .put || head.method == .post else { return nil }
            let isPreparation = parameters.contains("uploads") || head.method == .put && parameters.contains("uploadId")
            return Array("\(!isPreparation)".utf8)
        case "s3:x-amz-copy-source":
            return head.value(of: "x-amz-copy-source").map { source in
                let decoded = CopySource.decoded(source, of: request)
                return decoded.first == UInt8(ascii: "/") ? Array(decoded.dropFirst()) : decoded
            }
        case "s3:object-lock-retain-until-date": return retainUntil
        // A day that has begun counts.
        case "s3:object-lock-remaining-retention-days":
            return retainUntil.flatMap { S3Date.seconds($0) }.map {
                Array("\((max($0 - now, 0) + 86_399) / 86_400)".utf8)
            }
        case _ where key.hasPrefix("s3:x-amz-"): return header(String(key.dropFirst(3)), request)
        case _ where key.hasPrefix("s3:object-lock-"): return header("x-amz-" + key.dropFirst(3), request)
        default: return nil
        }
    }

    /// A header, or what stands for it in `fields`.
    ///
    /// - Parameter name: in lower case.
    func header(_ name: String, _ request: ProxyRequest) -> [UInt8]? {
        guard let fields else {
            return Array(name.utf8).withUnsafeBytes { request.head.first(name: $0).map { Array($0) } }
        }
        let wanted = name == "x-amz-acl" ? "acl" : name
        return fields.first { $0.name.lazy.map(ASCII.lower).elementsEqual(wanted.utf8) }?.value
    }

    func requestedTags(_ request: ProxyRequest) -> TagSet? {
        newTags ?? header("x-amz-tagging", request).flatMap { try? TagSet(query: $0) }
    }
}
