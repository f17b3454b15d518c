import Access
import HTTPServer
import JSON
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// Our subresources `?snapshot-diff` and `?snapshot-restore`.
extension S3Snapshots {
    static func diff(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let parameters = request.s3.parameters
        try refuseUnknown(parameters, known: ["snapshot-diff", "from", "to", "prefix", "all-versions", "max-keys"])
        let limit = max(1, try S3ListQuery(parameters, maximum: SnapshotDiff.maxChanges).limit)
        guard let from = try await find("from", permit) else { throw S3Error(.invalidArgument, "from is missing.") }
        let page = try await translatingErrors {
            try await permit.changes(
                from: from, to: find("to", permit), prefix: name("prefix", in: request) ?? [],
                ofVersions: flag("all-versions", in: parameters), after: S3ListQuery.continuation(in: parameters),
                limit: limit)
        }
        let changes = page.changes.map {
            JSONValue(omittingNil: [
                "key": string($0.key), "versionId": $0.version.map { string($0.text) }, "change": $0.kind.rawValue,
                "size": Int($0.size),
            ])
        }
        return request.response(json: JSONValue(omittingNil: ["changes": changes, "next": page.next.map(token)]))
    }

    static func restore(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let parameters = request.s3.parameters
        try refuseUnknown(
            parameters,
            known: ["snapshot-restore", "name", "prefix", "key", "keep-new", "keep-lifecycle", "remove-policy", "undo"])
        let (prefix, key) = (try name("prefix", in: request), try name("key", in: request))
        guard key == nil || prefix == nil && key != [] else {
            throw S3Error(.invalidArgument, "Give either a prefix, or a key that is not empty.")
        }
        let keepsNew = try flag("keep-new", in: parameters)
        let keepsLifecycle = try flag("keep-lifecycle", in: parameters) || key != nil || prefix ?? [] != []
        let removesPolicy = try flag("remove-policy", in: parameters)
        let undoName = parameters.value(of: "undo").map { String(decoding: $0, as: UTF8.self) }
        guard undoName.map(SnapshotName.isValid) ?? true else { throw S3Error(.invalidArgument, SnapshotName.rule) }
        let given = try S3ListQuery.continuation(in: parameters)
        guard let position = given.isEmpty ? SnapshotRestore.Position() : SnapshotRestore.Position(token: given) else {
            throw S3Error(.invalidArgument, "The continuation token provided is incorrect")
        }
        guard let snapshot = try await find("name", permit) else { throw S3Error(.invalidArgument, "name is missing.") }

        let head = try await permit.readHead()
        let changed = ChangedSettings.names(in: head, since: snapshot)
        var (disabled, hasRemovedPolicy) = (0, false)
        if given.isEmpty {
            if removesPolicy, changed.contains("policy"), head.item(S3Item.policy) != nil {
                try await permit.requireRightToRemoveLaterPolicy()
                try await permit.setItem(S3Item.policy, [])
                hasRemovedPolicy = true
            }
            if !keepsLifecycle, changed.contains("lifecycle") { disabled = try await disableExpiry(in: head, permit) }
        }
        let page = try await translatingErrors {
            try await permit.restore(
                snapshot, key.map { .key($0) } ?? .prefix(prefix ?? []), keepsNew: keepsNew, undoName: undoName,
                from: position)
        }
        let failures = page.failures.map {
            JSONValue(omittingNil: [
                "key": string($0.key), "versionId": $0.version.map { string($0.text) }, "error": $0.reason,
            ])
        }
        return request.response(
            json: JSONValue(omittingNil: [
                "undo": page.undo?.name, "restored": page.restored, "deleted": page.deleted, "versions": page.versions,
                "skipped": page.skipped, "failed": failures, "changedSettings": changed,
                "disabledLifecycleRules": disabled, "removedPolicy": hasRemovedPolicy,
                "next": page.next.map { token($0.token) },
            ]))
    }

    /// Disables the lifecycle rules that delete objects or versions, and returns their number.
    private static func disableExpiry(in head: TableHead, _ permit: BucketPermit) async throws -> Int {
        guard var document = head.lifecycle?.document else { return 0 }
        var count = 0
        for (index, rule) in document.children.enumerated()
        where rule.child("Expiration") != nil || rule.child("NoncurrentVersionExpiration") != nil {
            guard let status = rule.children.firstIndex(where: { $0.has("Status") && $0.trimmedText.equals("Enabled") })
            else { continue }
            document.children[index].children[status].text = Array("Disabled".utf8)
            count += 1
        }
        guard count > 0 else { return 0 }
        try await permit.setItem(S3Item.lifecycle, Array(document.written().readableBytesView))
        return count
    }

    /// A misspelled lock would be ignored, and a misspelled prefix would restore the whole bucket.
    static func refuseUnknown(_ parameters: QueryParameters, known: [StaticString]) throws(S3Error) {
        let known = known + ["continuation-token", "x-id", "AWSAccessKeyId", "Signature", "Expires"]
        for (name, _) in parameters.all(from: "")
        where !name.isEmpty && !name.hasPrefixIgnoringCase("x-amz-") && !known.contains(where: { name.equals($0) }) {
            throw S3Error(.invalidArgument, "Unknown parameter.", details: [S3Error.Detail("ArgumentName", name)])
        }
    }

    static func flag(_ name: StaticString, in parameters: QueryParameters) throws(S3Error) -> Bool {
        guard let value = parameters.value(of: name), !value.equals("false") else { return false }
        guard value.equals("true") else { throw S3Error(.invalidArgument, "\(name) is true or false.") }
        return true
    }

    private static func name(_ parameter: StaticString, in request: ProxyRequest) throws(S3Error) -> [UInt8]? {
        guard let value = request.s3.parameters.value(of: parameter) else { return nil }
        guard !value.contains(0), value.count <= request.constraints.maxObjectNameLength else {
            throw S3Error(.invalidArgument, "No object can have this \(parameter).")
        }
        return Array(value)
    }

    private static func string(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
    private static func token(_ bytes: [UInt8]) -> String { string(ByteText.base64URL(bytes)) }
}
