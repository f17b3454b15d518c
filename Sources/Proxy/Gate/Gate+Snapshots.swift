import Access
import HTTPServer
import StorageWire

/// Access to the read-only buckets that show snapshots. The live bucket's rules apply.
extension Gate {
    /// Like `bucket(named:)`, also for `BUCKET--at-NAME`.
    package func bucketOrSnapshot(named name: [UInt8]) async throws -> ContainerFacts? {
        guard let (stem, _) = SnapshotName.split(name) else { return try await bucket(named: name) }
        if let home = requester.home, let own = try await lookup.containerOrSnapshot(name, in: home) { return own }
        if let real = try await bucket(named: name) { return real }
        guard S3BucketName.isValid(stem), let account = try await BucketIndex(request).owner(ofStem: stem) else {
            return nil
        }
        return try await lookup.containerOrSnapshot(name, in: account)
    }

    /// A bucket at the snapshot with this name or version.
    package func snapshot(_ name: String, of bucket: ContainerFacts) async throws -> ContainerFacts? {
        try await lookup.view(name, of: bucket.head.container, in: bucket.head.account)
    }

    /// The action has to be allowed in the live bucket, and so has reading its old versions.
    func decision(on given: AccessRequest, inSnapshot view: ContainerFacts, _ facts: inout AccessFacts) async throws
        -> Result<Grant, OperationError>
    {
        var access = given
        access.bucket = view.head.container
        let decision = try await decisionByName(on: access, &facts)
        guard case .success = decision, access.action.rule != .acl(.options),
            access.key != nil || access.action.showsKeys
        else { return decision }
        access.action = access.key == nil ? .listSnapshot : .readSnapshot
        var others = facts
        others.verdict = nil
        if case .failure(let refusal) = try await decisionByName(on: access, &others) { return .failure(refusal) }
        // MinIO's public policies imply the right to old versions, whose ids nobody can guess.
        guard requester.user != nil || requester.pass != nil || view.dialect == .amazon else {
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
    /// In a snapshot, the live bucket means the snapshot. What a fork has inherited names an ancestor, and means the fork.
    ///
    /// - Parameter written: the time of that object.
    func place(of name: ObjectName, namedAt written: Timestamp) -> ObjectName {
        guard history != nil, name.account == head.account,
            name.container == head.container || written <= head.created && head.ancestors.contains(name.container)
        else { return name }
        return ObjectName(account: name.account, container: address, object: name.object)
    }
}
