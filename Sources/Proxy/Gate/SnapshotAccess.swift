import Access
import HTTPServer
import StorageWire

/// Access to the read-only buckets that show snapshots. The live bucket's rules apply.
package struct SnapshotAccess {
    private let request: ProxyRequest
    private var gate: Gate { request.gate }

    package init(_ request: ProxyRequest) {
        self.request = request
    }

    /// Like `Gate.bucket(named:)`, also for `BUCKET--at-NAME`.
    package func bucket(named name: [UInt8]) async throws -> ContainerFacts? {
        guard let (stem, _) = SnapshotName.split(name) else { return try await gate.bucket(named: name) }
        if let home = request.requester.home, let own = try await gate.lookup.containerOrSnapshot(name, in: home) {
            return own
        }
        if let real = try await gate.bucket(named: name) { return real }
        guard S3BucketName.isValid(stem), let account = try await BucketIndex(request).owner(ofStem: stem) else {
            return nil
        }
        return try await gate.lookup.containerOrSnapshot(name, in: account)
    }

    /// A bucket at the snapshot with this name or version.
    package func view(_ name: String, of bucket: ContainerFacts) async throws -> ContainerFacts? {
        try await gate.lookup.view(name, of: bucket.head.container, in: bucket.head.account)
    }

    static func mayApply(_ access: AccessRequest, _ facts: AccessFacts) -> Bool {
        guard !access.isResolved else { return false }
        guard let bucket = facts.bucket else { return access.bucket.flatMap(SnapshotName.split) != nil }
        return bucket?.isSnapshot ?? false
    }

    /// The action has to be allowed in the live bucket, and so has reading its old versions.
    func decide(_ given: AccessRequest, _ facts: inout AccessFacts) async throws
        -> Result<Gate.Grant, OperationError>
    {
        if facts.bucket == nil { try await gate.lookUp(.bucket, for: given, &facts) }
        let bucket = facts.bucket ?? nil
        var access = given
        access.bucket = bucket?.head.container ?? given.bucket
        access.isResolved = true
        let decision = try await gate.decision(on: access, &facts)
        guard let bucket, bucket.isSnapshot, case .success = decision, access.action.rule != .acl(.options),
            access.key != nil || access.action.showsKeys
        else { return decision }
        access.action = access.key == nil ? .listSnapshot : .readSnapshot
        var others = facts
        others.verdict = nil
        if case .failure(let refusal) = try await gate.decision(on: access, &others) { return .failure(refusal) }
        // MinIO's public policies imply the right to old versions, whose ids nobody can guess.
        guard request.requester.user != nil || request.requester.pass != nil || bucket.dialect == .amazon else {
            return .failure(OperationError(.unauthenticated))
        }
        return decision
    }
}

extension ContainerFacts {
    /// Throws if this is a snapshot, and the action would change it.
    func requireWritable(for action: AccessAction?, _ request: ProxyRequest) throws(OperationError) {
        let effect = action?.effect ?? AccessAction.Effect.none
        guard isSnapshot, effect != .read, request.head.method != .options else { return }
        guard request.isRead, effect == .none else { throw Self.readOnly }
    }

    private static let readOnly = OperationError(.methodNotAllowed, "A snapshot is read-only.")

    /// The name by which the gate finds this bucket again, with its snapshot.
    package var address: [UInt8] { view.map { SnapshotName.join(head.container, number: $0.number) } ?? head.container }

    /// Where a segment or a symlink's target is that an object of this bucket names.
    ///
    /// In a snapshot, the live bucket means the snapshot, and so does a container of segments that it includes.
    func place(of name: ObjectName) -> ObjectName {
        guard let view, name.account == head.account,
            let number = view.number(in: name.container, of: head.container)
        else { return name }
        let container = SnapshotName.join(name.container, number: number)
        return ObjectName(account: name.account, container: container, object: name.object)
    }
}
