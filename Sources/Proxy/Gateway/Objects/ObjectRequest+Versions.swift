import Access

/// Access to the versions of an object.
extension ObjectRequest {
    /// The version that the request names, or else the object itself. Responds with an error if access is denied.
    func wantedVersion(of target: ObjectTarget) -> ObjectTarget? {
        do throws(OperationError) {
            guard case .version(let id) = try call.sourceVersion(of: self) else { return target }
            try checkVersions(of: target.account)
            return target.version(id)
        } catch {
            fail(error)
            return nil
        }
    }

    /// Whether only what is no version will do.
    var wantsUnversioned: Bool { (try? call.sourceVersion(of: self)) == .unversioned }

    /// Versions are the owner's, whoever else may read the current one.
    func checkVersions(of account: [UInt8]) throws(OperationError) {
        let question = Authorization.Question(action: .read, target: .object, account: account)
        // Of a copy, `isOwner` may be about the destination.
        let isLetIn = isOwner && account == self.account && !call.isAllowedByPolicy || call.mayReadVersions
        guard isLetIn || Authorization.decideWithoutACLs(question, identity: identity) == .allow(owner: true) else {
            throw OperationError(identity == nil ? .unauthenticated : .forbidden)
        }
    }
}
