import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// Describes a request of the Swift API to policies: who makes it, and the values of its condition keys.
extension GatewayRequest {
    func policySubjects(in account: [UInt8]) -> [PolicySubject] {
        guard pass == nil else { return gateway.policySubjects.keyHolders(of: account, now: gateway.now()) }
        return [gateway.policySubjects.subject(of: identity, now: gateway.now())]
    }

    func denials(in facts: ContainerFacts) -> PolicyDenials {
        PolicyDenials(policySubjects(in: facts.head.account), in: facts.head, policy: facts.policy, now: timestampNow)
    }

    /// Returns the error for an action that a policy denies in a container that has been looked up.
    func denial(
        of action: String, key: [UInt8]? = nil, in facts: ContainerFacts,
        values: @autoclosure () -> [String: [UInt8]] = [:]
    ) -> OperationError? {
        mayBeDenied(in: facts) ? denial(of: action, key: key, by: denials(in: facts), values: values()) : nil
    }

    /// - Parameter values: of condition keys that depend on the action.
    func denial(
        of action: String, key: [UInt8]? = nil, tags: TagSet? = nil, by denials: PolicyDenials,
        values: [String: [UInt8]]
    ) -> OperationError? {
        guard !denials.isEmpty else { return nil }
        // Denials share one budget, because a bulk request can meet many without giving up the event loop.
        let budget = denialBudget ?? MatchBudget()
        let isDenied = denials.denies(action, key: key, tags: tags, budget: budget) { [self] name in
            values[name] ?? connectionValue(name) ?? (action == "PutObject" ? writeValue(name) : nil)
        }
        denialBudget = isDenied ? budget : nil
        guard isDenied else { return nil }
        guard pass != nil || identity != nil else { return OperationError(.unauthenticated) }
        return OperationError(.forbidden, "A bucket or user policy denies s3:\(action)")
    }

    private func connectionValue(_ key: String) -> [UInt8]? {
        let text: String?
        switch key {
        case "aws:referer": return head.value(of: "referer")
        case "aws:useragent": return head.value(of: "user-agent")
        case "aws:sourceip": text = exchange.remoteAddress?.ipAddress
        case "aws:securetransport": text = "\(isEncrypted)"
        case "s3:tlsversion": text = exchange.pipeline.flatMap { WebServerTLS.version(of: $0) }
        case "s3:authtype" where temporaryURL != nil: text = "REST-QUERY-STRING"
        case "s3:authtype" where self is FormPost: text = "POST"
        case "s3:authtype": text = pass != nil || identity != nil ? "REST-HEADER" : nil
        // These signatures do not say when they were made, so they exceed every limit.
        case "s3:signatureage" where temporaryURL != nil || self is FormPost: text = "\(Int64(1) << 48)"
        default: text = nil
        }
        return text.map { Array($0.utf8) }
    }

    /// A key has a value only if the write acts on it. The Swift API ignores `x-amz-*` headers, so they never count.
    private func writeValue(_ key: String) -> [UInt8]? {
        let metadataPrefix = "s3:x-amz-meta-"
        switch key {
        case "s3:objectcreationoperation": return Array("true".utf8)
        case "s3:x-amz-copy-source":
            return (self as? ObjectCopy)?.source.map { $0.name.container + [UInt8(ascii: "/")] + $0.name.object }
        case "s3:if-none-match":
            let isConditional =
                signedTime == nil && (self is SwiftObjectPut || self is SymlinkPut || self is ManifestPut)
            return isConditional ? head.value(of: "if-none-match").flatMap { $0.equals("*") ? $0 : nil } : nil
        case _ where key.hasPrefix(metadataPrefix) && !(self is FormPost):
            let wanted = Array(("x-object-meta-" + key.dropFirst(metadataPrefix.count)).utf8)
            var found: [UInt8]?
            head.forEachField { name, value in
                if name.lazy.map(ASCII.lower).elementsEqual(wanted) { found = Array(value) }
            }
            return found
        default: return nil
        }
    }
}
