import StorageWire

/// For a request whose rights depend on its body. It has passed the limits, and opens nothing by itself.
package struct PendingPermit {
    private let request: ProxyRequest
    package let bucket: ContainerFacts
    /// What the ACLs say about deleting any object; `nil` until `admitDeletions`.
    private var byACLs: AccessFacts?

    init(_ request: ProxyRequest, bucket: ContainerFacts) {
        self.request = request
        self.bucket = bucket
    }

    /// Admits an action on the object of the path, now that conditions can see the body.
    package func admit(_ action: AccessAction, version: VersionChoice?) async throws -> ObjectPermit {
        var facts = AccessFacts(bucket: bucket)
        var access = access(action, key: request.endpoint.object)
        access.version = try await request.gate.resolve(version, of: access, &facts)
        let grant = try await request.gate.decision(on: access, &facts).get()
        request.grant = grant
        return try request.gate.makePermit(access, grant, facts, namedVersion: version)
    }

    /// Refuses a request to delete many objects before its body is read, if none of them could be allowed.
    package mutating func admitDeletions() async throws {
        var facts = AccessFacts(bucket: bucket)
        switch try await request.gate.decision(on: access(.deleteAnyObject, key: nil), &facts) {
        case .success: try await request.gate.waitForLimits(in: bucket, isWrite: false)
        case .failure(let error): if bucket.policy == nil, request.requester.policies == nil { throw error }
        }
        facts.verdict = nil
        byACLs = facts
    }

    /// Admits the deletion of one of those objects.
    package func permitDeletion(of key: [UInt8], version: VersionChoice?) async throws -> ObjectPermit {
        guard var facts = byACLs else { throw OperationError(.forbidden) }
        var access = access(.deleteObject, key: key)
        access.setVersion(try await request.gate.resolve(version, of: access, &facts))
        let grant = try await request.gate.decision(on: access, &facts).get()
        if request.gate.hasLimits {
            try await request.gate.waitForLimits(in: bucket, isWrite: true)
            try await request.gate.confirmUnchanged()
        }
        return try request.gate.makePermit(access, grant, facts, namedVersion: version)
    }

    private func access(_ action: AccessAction, key: [UInt8]?) -> AccessRequest {
        AccessRequest(action: action, account: bucket.head.account, bucket: bucket.head.container, key: key)
    }
}
