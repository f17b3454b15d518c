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
    private var hasVersions: Bool { request.facts?.hasVersions ?? false }

    /// - Parameter version: `nil`: the object itself, of which a container with versions keeps one.
    func run(_ version: VersionChoice?) {
        if case .version(let id)? = version { return remove(id) }
        let concernsNull = target.isSuspended || version != nil && target.versioning == .kept
        guard !condition.isEmpty || concernsNull else { return remove(isUnversioned: version != nil) }
        guard target.versioning.isArchive else { return removeReserved(isUnversioned: version != nil) }
        // The object is copied elsewhere first, which takes longer than it could be reserved.
        ObjectRemoval.find(loop, target) { found in
            if case .missing = found { missing() } else if allows(found) { remove(isUnversioned: version != nil) }
        }
    }

    private func remove(isUnversioned: Bool) {
        guard !isUnversioned else {
            return ObjectRemoval.runUnversioned(loop, target, bypassing: isBypassing) { settle($0, Self.null) }
        }
        ObjectRemoval.run(loop, target) { outcome in
            var mark: VersionID?
            if case .removed(_, let id) = outcome { mark = id }
            if case .missing(let id) = outcome { mark = id }
            end(outcome, Done(version: mark?.s3Text, isMark: mark != nil))
        }
    }

    private static let null = Done(version: VersionChoice.unversioned.text)

    private func removeReserved(isUnversioned: Bool) {
        let allows: ReservedDeletion.Condition? = condition.isEmpty ? nil : { condition.allows($0, $1) }
        ReservedDeletion(loop, target, if: allows, isUnversioned: isUnversioned, isBypassing: isBypassing) {
            switch $0 {
            case .removed where isUnversioned: settle(.missing(), Self.null)
            case .missing where isUnversioned: removeReplacedNull()
            case .removed(let mark): completion(.success(Done(version: mark?.s3Text, isMark: mark != nil)))
            case .missing: missing()
            case .refused(let error): completion(.failure(error))
            case .unavailable(let failure): fail(failure)
            }
        }.start()
    }

    /// It was under the name a moment ago, or nowhere.
    private func removeReplacedNull() {
        NullVersion.find(loop, target) { result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(.version(let id)): remove(id)
            case .success(.unversioned): settle(.missing(), Self.null)
            }
        }
    }

    private func remove(_ id: VersionID) {
        // Nobody changes its bytes, so the condition needs no reservation.
        ObjectRemoval.find(loop, target.version(id)) { found in
            guard allows(found) else { return }
            var done = Done(version: id.text)
            if case .found(_, let object) = found { done.isMark = object.contentType == DeletionMark.contentType }
            ObjectRemoval.run(loop, target, id, bypassing: isBypassing) { outcome, _ in settle(outcome, done) }
        }
    }

    /// Ends the deletion when not.
    private func allows(_ found: ObjectRemoval.Found) -> Bool {
        switch found {
        case .unavailable(let failure): fail(failure)
        case .found(let reply, let object) where !condition.allows(object, reply): end(.conditionFailed)
        case .found, .missing: return true
        }
        return false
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

    // MARK: The version before

    private func settle(_ outcome: ObjectRemoval.Outcome, _ done: Done) {
        if case .refused = outcome { return end(outcome) }
        guard hasVersions else { return end(outcome, done) }
        Self.settle(loop, target, undeletes: done.isMark, rounds: loop.limits.maximumWriteRounds) { failure in
            end(failure.map { .unavailable($0) } ?? outcome, done)
        }
    }

    private static func newest(
        _ loop: ProxyLoop, _ target: ObjectTarget, then: @escaping (Result<TableRow?, StorageFailure>) -> Void
    ) {
        let table = TableTarget(cluster: loop.cluster, account: target.account, container: target.container)
        let versions = ListTable(table: table.address(0), limit: 1, prefix: VersionName.prefix(of: target.object))
        TablePage.read(loop, table, versions) { then($0.map(\.rows.first)) }
    }

    /// Lets the name lead to the newest version that is left, unless that says that the object was deleted.
    ///
    /// Others may write the object, or delete that version, at the same time: so it is looked at again until it is as it should be.
    private static func settle(
        _ loop: ProxyLoop, _ target: ObjectTarget, undeletes: Bool, rounds: Int,
        then: @escaping (StorageFailure?) -> Void
    ) {
        guard rounds > 0 else { return then(StorageFailure(.busy, "the object changes all the time")) }
        func again(_ failure: StorageFailure?) {
            if let failure { return then(failure) }
            settle(loop, target, undeletes: undeletes, rounds: rounds - 1, then: then)
        }
        ObjectRemoval.find(loop, target) { found in
            switch found {
            case .unavailable(let failure): then(failure)
            case .missing: restore(loop, target, undeletes: undeletes, then: then, again: again)
            case .found(_, let object):
                guard let current = object.currentVersion else { return then(nil) }
                ObjectRemoval.find(loop, target.version(current)) { found in
                    switch found {
                    case .unavailable(let failure): then(failure)
                    case .found: then(nil)
                    case .missing: NameRemoval.run(loop, target, ifLeadsTo: current) { failure, _ in again(failure) }
                    }
                }
            }
        }
    }

    private static func restore(
        _ loop: ProxyLoop, _ target: ObjectTarget, undeletes: Bool, then: @escaping (StorageFailure?) -> Void,
        again: @escaping (StorageFailure?) -> Void
    ) {
        newest(loop, target) { result in
            if case .failure(let failure) = result { return then(failure) }
            guard case .success(let row?) = result, !row.isDeletionMark,
                let id = VersionName.decode(row.name)?.id
            else { return then(nil) }
            ObjectRemoval.find(loop, target.version(id)) { found in
                guard case .found(let reply, let object) = found else { return again(nil) }
                // It has expired, or has arrived while a client deleted the key.
                guard undeletes || object.recordedPointer != .nothing else { return then(nil) }
                var version = CurrentVersion(id, object)
                version.modified = object.modified(reply.timestamp)
                let isFree = { (reply: ObjectReply?) in reply.flatMap { ObjectHead(live: $0, loop) } == nil }
                CurrentVersionWrite.run(loop, target, version, condition: isFree) { outcome in
                    if case .unavailable(let failure) = outcome { return again(failure) }
                    // Replication may have seen the key without a current version.
                    target.queueForRemotes(loop, then: again)
                }
            }
        }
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
