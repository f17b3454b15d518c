import Access
import HTTPServer
import S3Protocol
import StorageWire

/// One S3 action that a Swift request for an object amounts to.
private struct ObjectAction {
    var name: String
    var version: VersionID?

    /// `null` names what is under the object's own name, so it needs the plain action too.
    static func all(_ name: String, version: VersionChoice?) -> [ObjectAction] {
        switch version {
        case nil: [ObjectAction(name: name)]
        case .unversioned: [ObjectAction(name: name), ObjectAction(name: name + "Version")]
        case .version(let id): [ObjectAction(name: name + "Version", version: id)]
        }
    }
}

/// Applies the `Deny` statements of policies to objects. Documentation/s3-access.md lists the actions.
extension GatewayRequest {
    /// What the request does with the object in its path.
    var useOfPath: ObjectUse? {
        switch head.method {
        case .get, .head: .read(namedVersion)
        case .put where self is VersionPut: .restore(namedVersion ?? .unversioned)
        case .put, .post: .write()
        case .delete: .delete(namedVersion)
        default: nil
        }
    }

    /// `nil` also for an invalid one, which the handler refuses.
    var namedVersion: VersionChoice? { try? call.sourceVersion(of: self) }

    func findDenial(
        of use: ObjectUse, _ object: [UInt8], in facts: ContainerFacts, then: @escaping (OperationError?) -> Void
    ) {
        let denials = denials(in: facts)
        findDenial(among: denials.isEmpty ? [] : actions(for: use)[...], object, facts, denials) { [self] error in
            guard error == nil, case .archived(let archive, let restores) = facts.versioning else { return then(error) }
            switch use {
            case .read, .restore: then(nil)
            case .write where head.method == .post && !(self is FormPost): then(nil)
            case .write: findDenial(inArchive: archive, restoring: false, object, facts, then: then)
            case .delete: findDenial(inArchive: archive, restoring: restores, object, facts, then: then)
            }
        }
    }

    private func actions(for use: ObjectUse) -> [ObjectAction] {
        switch use {
        case .read(let version): return ObjectAction.all("GetObject", version: version)
        case .delete(let version): return ObjectAction.all("DeleteObject", version: version)
        case .restore(let version):
            return [ObjectAction(name: "PutObject")] + ObjectAction.all("GetObject", version: version)
        case .write(let expires):
            let deletes = expires || head.value(of: "x-delete-at") != nil || head.value(of: "x-delete-after") != nil
            return [ObjectAction(name: "PutObject")] + (deletes ? [ObjectAction(name: "DeleteObject")] : [])
        }
    }

    private func findDenial(
        among actions: ArraySlice<ObjectAction>, _ object: [UInt8], _ facts: ContainerFacts, _ denials: PolicyDenials,
        then: @escaping (OperationError?) -> Void
    ) {
        guard let action = actions.first else { return then(nil) }
        func decide(_ tags: TagSet?) {
            var values: [String: [UInt8]] = [:]
            if action.name.hasSuffix("Version") {
                values["s3:versionid"] = action.version?.s3Text ?? Array("null".utf8)
            }
            if let denial = denial(of: action.name, key: object, tags: tags, by: denials, values: values) {
                return then(denial)
            }
            findDenial(among: actions.dropFirst(), object, facts, denials, then: then)
        }
        guard denials.needsTags else { return decide(nil) }
        guard let target = facts.target(object, in: loop.cluster) else { return then(OperationError(.unavailable)) }
        func findTags(at place: ObjectTarget, isVersion: Bool) {
            ObjectRemoval.find(loop, place) { [self] found in
                switch found {
                case .missing: decide(nil)
                case .unavailable(let failure):
                    log(failure)
                    then(OperationError(.unavailable))
                case .found(_, let head):
                    guard !isVersion, let current = head.currentVersion else { return decide(head.tagSet) }
                    findTags(at: target.version(current), isVersion: true)
                }
            }
        }
        findTags(at: action.version.map { target.version($0) } ?? target, isVersion: action.version != nil)
    }

    /// With `X-Versions-Location` or `X-History-Location`, a write or a delete copies objects between two containers.
    ///
    /// - Parameter restoring: whether the newest archived version moves back, instead of the object being archived.
    private func findDenial(
        inArchive archive: [UInt8], restoring: Bool, _ object: [UInt8], _ facts: ContainerFacts,
        then: @escaping (OperationError?) -> Void
    ) {
        find(account: facts.head.account, container: archive) { [self] result in
            switch result {
            case .failure(let failure):
                log(failure)
                then(OperationError(.unavailable))
            case .success(nil): then(nil)
            case .success(let archive?):
                let key = ArchivedVersions.prefix(of: object) + VersionID(timestampNow).text
                func inArchive(_ action: String) -> OperationError? { denial(of: action, key: key, in: archive) }
                if let denial = restoring ? inArchive("GetObject") ?? inArchive("DeleteObject") : inArchive("PutObject")
                {
                    return then(denial)
                }
                // Nor may the archive let the caller read or write the object where its own bucket does not.
                let action = restoring ? "PutObject" : "GetObject"
                then(inArchive(action) == nil ? denial(of: action, key: object, in: facts) : nil)
            }
        }
    }
}
