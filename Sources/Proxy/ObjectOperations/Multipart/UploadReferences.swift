import StorageWire

/// Asks the objects themselves whether one of them needs the parts of an upload. A listing can lack rows, so it is no
/// proof that none does. Bound to its event loop.
struct UploadReferences {
    let loop: ProxyLoop
    /// The key or version that the upload was for.
    let target: ObjectTarget
    let id: [UInt8]

    private static let pageSize = 1_000

    /// The version that has the parts, if the key leads to it, or that the key's own object would become.
    func currentHolder(then: @escaping (VersionID?) -> Void) {
        ObjectRemoval.find(loop, target) { found in
            guard case .found(let reply, let head) = found else { return then(nil) }
            if refers(head) { return then(head.nullID(reply)) }
            guard let version = head.currentVersion else { return then(nil) }
            ObjectRemoval.find(loop, target.version(version)) { found in
                guard case .found(_, let head) = found, refers(head) else { return then(nil) }
                then(version)
            }
        }
    }

    /// Whether the parts of an upload that is still open belong to an object already.
    func hasBecomeObject(then: @escaping StorageCallback<Bool>) {
        read(note, failing: then) { stored in
            let version = stored?.head.item(UploadCompletion.versionItem).flatMap { VersionID(parsing: $0) }
            isHeld(byKeyOr: version, then: then)
        }
    }

    /// Whether the parts of a completed or announced upload have to stay.
    ///
    /// - Parameter now: seconds since 1970.
    func areNeeded(now: Int64, then: @escaping StorageCallback<Bool>) {
        read(target.beside(UploadName.completed(target.object, id)), failing: then) { marker in
            let holder = marker.flatMap { CompletedUpload.holder(in: $0.head) }
            func askObjects() {
                isHeld(byKeyOr: holder) { result in
                    guard holder == nil, case .success(false) = result else { return then(result) }
                    isHeldByListedVersion(after: [], then: then)
                }
            }
            let row = marker.map { TableRow(object: $0.head, policy: target.policy, timestamp: $0.timestamp) }
            guard let respite = row.flatMap(CompletedUpload.respite) else { return askObjects() }
            guard respite <= now else { return then(.success(true)) }
            // The upload first: one that is completed meanwhile is an object before it ends.
            read(note, failing: then) { if $0 == nil { askObjects() } else { then(.success(true)) } }
        }
    }

    private var note: ObjectTarget { target.beside(UploadName.upload(target.object, id)) }

    private func refers(_ head: ObjectHead) -> Bool {
        let type = StoredType(head.contentType)
        return type.whole?.upload == id || type.body == id || type.segmentCopies == id
    }

    /// The key first: its object becomes a version before it is replaced.
    private func isHeld(byKeyOr version: VersionID?, then: @escaping StorageCallback<Bool>) {
        read(target, failing: then) { stored in
            if let stored, refers(stored.head) { return then(.success(true)) }
            let versions = [version, stored?.head.currentVersion].compactMap { $0 }
            isHeld(byAnyOf: versions.map { target.named.version($0) }, then: then)
        }
    }

    /// For a marker that names no version. A version's row may be older than the version, so each one is read.
    private func isHeldByListedVersion(after marker: [UInt8], then: @escaping StorageCallback<Bool>) {
        let table = TableTarget(cluster: loop.cluster, account: target.account, container: target.container)
        let query = ListTable(
            table: table.address(0), limit: Self.pageSize, marker: marker, prefix: VersionName.prefix(of: target.object)
        )
        TablePage.read(loop, table, query) { result in
            switch result {
            case .failure(let failure): then(.failure(failure))
            case .success(let page):
                isHeld(byAnyOf: page.rows.map { target.beside($0.name) }) { result in
                    guard case .success(false) = result, let next = page.next else { return then(result) }
                    loop.afterOthers { isHeldByListedVersion(after: next, then: then) }
                }
            }
        }
    }

    private func isHeld(byAnyOf places: [ObjectTarget], then: @escaping StorageCallback<Bool>) {
        guard !places.isEmpty else { return then(.success(false)) }
        var isHeld = false
        loop.runAll(places.count) { index, done in
            StoredHead.read(loop, places[index]) { result in
                switch result {
                case .failure(let failure): done(failure)
                case .success(let stored):
                    if let stored, refers(stored.head) { isHeld = true }
                    done(nil)
                }
            }
        } then: { result in
            then(result.map { isHeld })
        }
    }

    private func read(
        _ place: ObjectTarget, failing: @escaping StorageCallback<Bool>, then: @escaping (StoredHead?) -> Void
    ) {
        StoredHead.read(loop, place) { result in
            switch result {
            case .failure(let failure): failing(.failure(failure))
            case .success(let stored): then(stored)
            }
        }
    }
}
