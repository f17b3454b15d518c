import S3Protocol
import StorageWire

/// The version that the S3 API calls `null`: what was written, or deleted, while no versions were kept.
///
/// It lies under the object's own name until a version replaces it, and then among the others, where its id tells what it is. The Swift API shows that id.
///
/// Source: Amazon S3 User Guide, "Working with objects in a versioning-suspended bucket".
enum NullVersion {
    private static let page = 1000

    /// Where it is now: `unversioned` when it is under the name, or nowhere.
    static func find(
        _ loop: ProxyLoop, _ target: ObjectTarget, then: @escaping (Result<VersionChoice, StorageFailure>) -> Void
    ) {
        locate(loop, target) { then($0.map { $0 ?? .unversioned }) }
    }

    /// The same, but `nil` if there is none.
    static func locate(_ loop: ProxyLoop, _ target: ObjectTarget, then: @escaping StorageCallback<VersionChoice?>) {
        func underKey(else next: @escaping () -> Void) {
            ObjectRemoval.find(loop, target) { found in
                switch found {
                case .unavailable(let failure): then(.failure(failure))
                case .found(_, let object) where object.currentVersion == nil: then(.success(.unversioned))
                case .found, .missing: next()
                }
            }
        }
        underKey {
            newest(loop, target) { result in
                guard case .success(nil) = result else { return then(result.map { $0.map { .version($0) } }) }
                // A new one under the key may have replaced the old one between the two reads.
                underKey { then(.success(nil)) }
            }
        }
    }

    /// Deletes what a new one replaces, unless that is locked.
    ///
    /// - Parameter time: of the new one.
    static func replace(
        _ loop: ProxyLoop, _ target: ObjectTarget, before time: Timestamp, then: @escaping (StorageFailure?) -> Void
    ) {
        newest(loop, target, after: VersionName.encode(target.object, VersionID(time))) { result in
            switch result {
            case .failure(let failure): then(failure)
            case .success(nil): then(nil)
            case .success(let id?):
                var place = target
                place.events = nil
                VersionRemoval.run(loop, place, .version(id), reason: .noncurrent) { removal in
                    if case .unavailable(let failure) = removal.outcome { then(failure) } else { then(nil) }
                }
            }
        }
    }

    /// There may be several: writes through the Swift API delete none.
    static func newest(
        _ loop: ProxyLoop, _ target: ObjectTarget, after marker: [UInt8] = [],
        then: @escaping (Result<VersionID?, StorageFailure>) -> Void
    ) {
        let table = TableTarget(cluster: loop.cluster, account: target.account, container: target.container)
        let versions = ListTable(
            table: table.address(0), limit: page, marker: marker, prefix: VersionName.prefix(of: target.object))
        TablePage.read(loop, table, versions) { result in
            let id = result.map { $0.rows.lazy.compactMap { VersionName.decode($0.name)?.id }.first(where: \.isNull) }
            guard case .success(nil) = id, let next = try? result.get().next else { return then(id) }
            loop.afterOthers { newest(loop, target, after: next, then: then) }
        }
    }
}

extension ObjectHead {
    /// The id of an object that is stored under its key, as a `NullVersion`.
    func nullID(_ reply: ObjectReply) -> VersionID {
        VersionID(nullAt: StoredType(contentType).written ?? reply.dataTimestamp)
    }
}

extension VersionID {
    /// No `TimestampSource` gives it.
    private static let nullTieBreak: UInt64 = 1 << Timestamp.tieBreakBits - 1

    /// Of a `NullVersion` of that time.
    init(nullAt time: Timestamp) { self.init(Timestamp(ticks: time.ticks, tieBreak: Self.nullTieBreak)) }

    package var isNull: Bool { self == VersionID(nullAt: timestamp) }

    /// What the S3 API calls it.
    package var s3Text: [UInt8] { isNull ? VersionChoice.unversioned.text : text }
}
