import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// The deletion of an object, or of one of its versions, in the terms of the S3 API: what is not there is as good as deleted.
struct S3Deletion {
    /// What came of it.
    struct Done {
        /// The version that is gone, or the mark that was made.
        var version: [UInt8]?
        var isMark = false
    }

    let request: GatewayRequest
    let target: ObjectTarget
    let condition: DeleteCondition
    /// Whether it may be a version that governance locks.
    let isBypassing: Bool
    let completion: (Result<Done, S3Error>) -> Void

    private var loop: ProxyLoop { request.loop }

    /// - Parameter version: `nil`: the object itself, of which a container with versions keeps one.
    func run(_ version: VersionChoice?) {
        switch version {
        case .version(let id)?: remove(.version(id))
        case nil: removeCurrent(shown: nil)
        case .unversioned?:
            ObjectRemoval.findsVersions(loop, target) { result in
                switch result {
                case .failure(let failure): fail(failure)
                case .success(true): remove(.null)
                case .success(false): removeCurrent(shown: version?.text)
                }
            }
        }
    }

    private var check: ReservedDeletion.Condition? { condition.isEmpty ? nil : { condition.allows($0, $1) } }

    /// - Parameter shown: the version that the response names, if there is no delete marker.
    private func removeCurrent(shown: [UInt8]?) {
        func finish(_ outcome: ObjectRemoval.Outcome) {
            switch outcome {
            case .removed(_, let mark?), .missing(let mark?): end(outcome, Done(version: mark.s3Text, isMark: true))
            case .missing where !condition.isEmpty && shown == nil: missing()
            case .removed, .missing, .conditionFailed, .refused, .unavailable: end(outcome, Done(version: shown))
            }
        }
        guard !condition.isEmpty || target.isSuspended else { return ObjectRemoval.run(loop, target, completion: finish) }
        guard target.versioning.isArchive else { return ReservedDeletion.run(loop, target, if: check, completion: finish) }
        // The object is copied elsewhere first, which takes longer than it could be reserved.
        ObjectRemoval.find(loop, target) { found in
            switch found {
            case .unavailable(let failure): fail(failure)
            case .missing: missing()
            case .found(let reply, let object) where !condition.allows(object, reply): end(.conditionFailed)
            case .found: ObjectRemoval.run(loop, target) { end($0, Done(version: shown)) }
            }
        }
    }

    private func remove(_ subject: VersionRemoval.Subject) {
        VersionRemoval.run(loop, target, subject, reason: .client(isBypassing: isBypassing, promotes: true), if: check) {
            end($0.outcome, Done(version: $0.id?.text ?? VersionChoice.unversioned.text, isMark: $0.wasMarker))
        }
    }

    /// A condition has met no object. No condition is true of a mark.
    private func missing() {
        Self.newest(loop, target) { result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(let row?) where row.isDeletionMark: end(.conditionFailed)
            case .success: completion(condition.needsObject ? .failure(S3Error(.noSuchKey)) : .success(Done()))
            }
        }
    }

    private func end(_ outcome: ObjectRemoval.Outcome, _ done: Done = Done()) {
        switch outcome {
        case .removed, .missing: completion(.success(done))
        case .conditionFailed: completion(.failure(S3Error(.preconditionFailed)))
        case .refused(let error):
            completion(.failure(request.s3.error(for: error, of: request)))
        case .unavailable(let failure): fail(failure)
        }
    }

    private func fail(_ failure: StorageFailure) {
        request.log(failure)
        completion(.failure(S3Error(.serviceUnavailable)))
    }

    private static func newest(
        _ loop: ProxyLoop, _ target: ObjectTarget, then: @escaping (Result<TableRow?, StorageFailure>) -> Void
    ) {
        let table = TableTarget(cluster: loop.cluster, account: target.account, container: target.container)
        let versions = ListTable(table: table.address(0), limit: 1, prefix: VersionName.prefix(of: target.object))
        TablePage.read(loop, table, versions) { then($0.map(\.rows.first)) }
    }
}

/// DeleteObject.
final class S3ObjectDelete: ObjectRequest {
    override func run() {
        guard let target = target() else { return }
        do throws(S3Error) {
            let version = try s3.version
            guard version == nil || isOwner else { throw S3Error(.accessDenied) }
            guard version != nil, let facts else { return remove(target, version, bypassing: false) }
            askToBypassGovernance(facts, key: s3.address.key) { [self] in remove(target, version, bypassing: $0) }
        } catch {
            fail(error)
        }
    }

    private func remove(_ target: ObjectTarget, _ version: VersionChoice?, bypassing: Bool) {
        S3Deletion(
            request: self, target: target.forDeletion, condition: DeleteCondition(head), isBypassing: bypassing
        ) { [self] result in
            switch result {
            case .failure(let error): fail(error)
            case .success(let done):
                versionID = done.version
                var headers = headers()
                if done.isMark { headers.append("x-amz-delete-marker", "true") }
                respond(.noContent, headers)
            }
        }.run(version)
    }
}

/// DeleteObjects: up to a thousand at once.
final class S3ObjectsDelete: S3DocumentRequest {
    private static let mostObjects = 1000
    /// Under way at once.
    private static let width = 32

    private struct Item {
        var key: [UInt8]
        var version: [UInt8]?
        var condition: DeleteCondition
    }

    /// 1,000 keys of 1,024 bytes, each of which may be escaped in six (`&quot;`), with versions and conditions.
    override var longestBody: Int { 7 << 20 }
    override var needsChecksum: Bool { true }

    /// Whether the sender may delete objects of which the policy says nothing.
    private var mayWrite = false

    override func run() {
        guard let account, let container else { return fail(OperationError(.notFound)) }
        let question = Authorization.Question(
            action: .write, target: .object, account: account, referrer: head.value(of: "referer"))
        reach(question, container: container) { [self] result in
            switch result {
            case .failure(let error)
            where (error.kind != .unauthenticated && error.kind != .forbidden)
                || (facts?.policy == nil && s3.policies == nil):
                fail(error)
            case .failure: readBody()
            case .success:
                mayWrite = true
                readBody()
            }
        }
    }

    override func received(_ document: XMLElement?) throws(S3Error) {
        guard let document, document.has("Delete") else { throw S3Error(.malformedXML) }
        let objects = document.all("Object")
        guard 1...Self.mostObjects ~= objects.count else { throw S3Error(.malformedXML) }
        var items: [Item] = []
        for object in objects {
            guard let key = object.value(of: "Key"), !key.isEmpty else { throw S3Error(.malformedXML) }
            items.append(Item(key: key, version: object.value(of: "VersionId"), condition: try DeleteCondition(object)))
        }
        s3.keepAlive = S3KeepAlive(self) { [weak self] in self.map { ($0.headers(), true) } }
        delete(items, isQuiet: document.child("Quiet")?.trimmedText.equalsIgnoringCase("true") ?? false)
    }

    private func delete(_ items: [Item], isQuiet: Bool) {
        var results = [Result<S3Deletion.Done, S3Error>](
            repeating: .failure(S3Error(.internalError)), count: items.count)
        // Versions of one object go one after the other: each time another one becomes the current one.
        let groups = Array(Dictionary(grouping: items.indices) { items[$0].key }.values)
        let eventLoop = loop.eventLoop
        BoundedTasks.run(groups.count, width: Self.width, on: eventLoop) { [self] group in
            let promise = eventLoop.makePromise(of: Void.self)
            func next(_ rest: ArraySlice<Int>) {
                guard let index = rest.first else { return promise.succeed() }
                deleteIfUnchanged(items[index]) { result in
                    results[index] = result
                    next(rest.dropFirst())
                }
            }
            next(groups[group][...])
            return promise.futureResult
        }.assumeIsolated().whenComplete { [self] _ in answer(items, results, isQuiet) }
    }

    /// A thousand take long enough for the last one to be locked meanwhile.
    private func deleteIfUnchanged(_ item: Item, then: @escaping (Result<S3Deletion.Done, S3Error>) -> Void) {
        compareFacts { [self] failure in
            if failure == nil { delete(item, then: then) } else { then(.failure(S3Error(.serviceUnavailable))) }
        }
    }

    private func delete(_ item: Item, then: @escaping (Result<S3Deletion.Done, S3Error>) -> Void) {
        guard !isGone else { return then(.failure(S3Error(.internalError))) }
        guard item.key.count <= gateway.constraints.maxObjectNameLength else {
            return then(.failure(S3Error(.keyTooLongError)))
        }
        guard !item.key.contains(0), let facts else { return then(.failure(S3Error(.invalidArgument))) }
        guard let target = target(item.key, in: facts) else {
            return then(.failure(S3Error(.serviceUnavailable)))
        }
        var version: VersionChoice?
        if let text = item.version, !text.isEmpty {
            if text.equals("null") {
                version = .unversioned
            } else if let id = VersionID(parsing: text) {
                version = .version(id)
            } else {
                return then(.failure(S3Error(.noSuchVersion)))
            }
        }
        guard version == .unversioned, facts.hasVersions else { return delete(item, version, target, facts, then) }
        NullVersion.find(loop, target) { [self] result in
            switch result {
            case .success(let version): delete(item, version, target, facts, then)
            case .failure(let failure):
                log(failure)
                then(.failure(S3Error(.serviceUnavailable)))
            }
        }
    }

    private func delete(
        _ item: Item, _ version: VersionChoice?, _ target: ObjectTarget, _ facts: ContainerFacts,
        _ then: @escaping (Result<S3Deletion.Done, S3Error>) -> Void
    ) {
        let action = version == nil ? "s3:DeleteObject" : "s3:DeleteObjectVersion"
        consultPolicy(action, facts, key: item.key, version: version) { [self] verdict in
            let isAllowed = verdict == .allowed || (verdict == .silent && mayWrite && (version == nil || isOwner))
            guard isAllowed else { return then(.failure(S3Error(.accessDenied))) }
            askToBypassGovernance(facts, key: item.key) { [self] isBypassing in
                S3Deletion(
                    request: self, target: target.forDeletion, condition: item.condition, isBypassing: isBypassing,
                    completion: then
                ).run(version)
            }
        }
    }

    private func answer(_ items: [Item], _ results: [Result<S3Deletion.Done, S3Error>], _ isQuiet: Bool) {
        var xml = XMLWriter("DeleteResult", capacity: 128 + items.count * 128)
        for (item, result) in zip(items, results) {
            let status = if case .failure(let error) = result { UInt16(error.status) } else { UInt16(200) }
            if let facts, facts.auditsObjects || status == 403 {
                audit(part: facts.head.container + [UInt8(ascii: "/")] + item.key, status: status, isObject: true)
            }
            switch result {
            case .success(let deletion):
                guard !isQuiet else { continue }
                xml.add("Deleted") { xml in
                    xml.add("Key", item.key)
                    if let version = item.version { xml.add("VersionId", version) }
                    guard deletion.isMark else { return }
                    xml.add("DeleteMarker", true)
                    xml.add("DeleteMarkerVersionId", item.version ?? deletion.version ?? [])
                }
            case .failure(let error):
                xml.add("Error") { xml in
                    xml.add("Key", item.key)
                    if let version = item.version { xml.add("VersionId", version) }
                    xml.add("Code", error.code.rawValue.utf8)
                    xml.add("Message", error.message.utf8)
                }
            }
        }
        respond(xml.finish())
    }
}
