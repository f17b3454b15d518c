import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// What came of the deletion of an object, or of one of its versions, in the terms of the S3 API: what is not there is as good as deleted.
struct S3Deletion {
    /// The version that is gone, or the mark that was made.
    var version: [UInt8]?
    var isMark = false

    /// - Parameters:
    ///   - version: `nil`: the object itself, of which a container with versions keeps one.
    ///   - bypassing: whether it may be one that governance locks.
    static func run(
        _ request: SwiftRequest, _ target: ObjectTarget, _ version: VersionChoice?, bypassing: Bool,
        then: @escaping (Result<S3Deletion, SwiftError>) -> Void
    ) {
        func end(_ outcome: ObjectRemoval.Outcome, _ deletion: S3Deletion) {
            switch outcome {
            case .removed, .missing: then(.success(deletion))
            case .conditionFailed: then(.failure(SwiftError(412)))
            case .refused(let error): then(.failure(error))
            case .unavailable(let failure):
                request.log(failure)
                then(.failure(SwiftError(503)))
            }
        }
        switch version {
        case nil:
            ObjectRemoval.run(request.loop, target) { outcome in
                var mark: VersionID?
                if case .removed(_, let id) = outcome { mark = id }
                if case .missing(let id) = outcome { mark = id }
                end(outcome, S3Deletion(version: mark?.text, isMark: mark != nil))
            }
        case .unversioned:
            ObjectRemoval.runUnversioned(request.loop, target, bypassing: bypassing) {
                end($0, S3Deletion(version: Array("null".utf8)))
            }
        case .version(let id):
            ObjectRemoval.find(request.loop, target.version(id)) { found in
                var deletion = S3Deletion(version: id.text)
                if case .found(_, let object) = found {
                    deletion.isMark = object.contentType == DeletionMark.contentType
                }
                ObjectRemoval.run(request.loop, target, id, bypassing: bypassing) { outcome, _ in
                    if case .refused = outcome { return end(outcome, deletion) }
                    settle(request, target, rounds: request.loop.limits.maximumWriteRounds) { failure in
                        end(failure.map { .unavailable($0) } ?? outcome, deletion)
                    }
                }
            }
        }
    }

    /// Lets the name lead to the newest version that is left, unless that says that the object was deleted.
    ///
    /// Others may write the object, or delete that version, at the same time: so it is looked at again until it is as it should be.
    private static func settle(
        _ request: SwiftRequest, _ target: ObjectTarget, rounds: Int, then: @escaping (StorageFailure?) -> Void
    ) {
        guard rounds > 0 else { return then(StorageFailure(.busy, "the object changes all the time")) }
        let loop = request.loop
        func again(_ failure: StorageFailure?) {
            if let failure { then(failure) } else { settle(request, target, rounds: rounds - 1, then: then) }
        }
        ObjectRemoval.find(loop, target) { found in
            switch found {
            case .unavailable(let failure): then(failure)
            case .missing: restore(request, target, then: then, again: again)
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
        _ request: SwiftRequest, _ target: ObjectTarget, then: @escaping (StorageFailure?) -> Void,
        again: @escaping (StorageFailure?) -> Void
    ) {
        let loop = request.loop
        let table = TableTarget(cluster: loop.cluster, account: target.account, container: target.container)
        let versions = ListTable(table: table.address(0), limit: 1, prefix: VersionName.prefix(of: target.object))
        request.read(table, versions) { _, entries in
            guard case .row(let row)? = entries.first, !row.isDeletionMark,
                let id = VersionName.decode(row.name)?.id
            else { return then(nil) }
            ObjectRemoval.find(loop, target.version(id)) { found in
                guard case .found(_, let object) = found else { return again(nil) }
                let isFree = { (reply: ObjectReply?) in reply.flatMap { ObjectHead(live: $0, loop) } == nil }
                CurrentVersionWrite.run(loop, target, CurrentVersion(id, object), condition: isFree) { outcome in
                    if case .unavailable(let failure) = outcome { again(failure) } else { again(nil) }
                }
            }
        }
    }
}

/// DeleteObject.
final class S3ObjectDelete: ObjectRequest {
    override func run() {
        guard let target = target(), let s3 else { return }
        do throws(S3Error) {
            let version = try s3.version
            guard version == nil || isOwner else { throw S3Error(.accessDenied) }
            guard version != nil, let facts else { return begin(target, version) }
            askToBypassGovernance(facts, key: s3.address.key) { [self] isBypassing in
                self.isBypassing = isBypassing
                begin(target, version)
            }
        } catch {
            fail(error)
        }
    }

    /// Whether it may be a version that governance locks.
    private var isBypassing = false

    private func begin(_ target: ObjectTarget, _ version: VersionChoice?) {
        let condition = DeleteCondition(head)
        if condition.isEmpty { remove(target, version) } else { check(condition, target, version) }
    }

    private func remove(_ target: ObjectTarget, _ version: VersionChoice?) {
        S3Deletion.run(self, target, version, bypassing: isBypassing) { [self] result in
            switch result {
            case .failure(let error): fail(error)
            case .success(let deletion):
                versionID = deletion.version
                var headers = headers()
                if deletion.isMark { headers.append("x-amz-delete-marker", "true") }
                respond(.noContent, headers)
            }
        }
    }

    // MARK: Conditions

    private var reservation: ObjectReservation?

    /// Deletes the object, or the version, only if it is as the client wants it.
    private func check(_ condition: DeleteCondition, _ target: ObjectTarget, _ version: VersionChoice?) {
        if case .version(let id)? = version {
            // Nobody changes it.
            return ObjectRemoval.find(loop, target.version(id)) { [self] found in
                if allows(condition, found) { remove(target, version) }
            }
        }
        guard target.versioning == .off || version == .unversioned else {
            return ObjectRemoval.find(loop, target) { [self] found in
                if allows(condition, found), case .found(_, let object) = found {
                    mark(target, over: object.currentVersion)
                }
            }
        }
        let reservation = ObjectReservation(loop, target: target) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): end { fail(failure) }
            case .held(let held):
                let found = held.object.flatMap { reply in live(reply).map { ObjectRemoval.Found.found(reply, $0) } }
                var what = found ?? .missing(.never)
                // The name leads to a version, which the client does not mean.
                if version == .unversioned, case .found(_, let object) = what, object.currentVersion != nil {
                    what = .missing(.never)
                }
                guard allows(condition, what) else { return end {} }
                if case .found(_, let object) = what, ObjectRemoval.isLocked(object, target, isBypassing, loop) {
                    return end { fail(ObjectRemoval.locked) }
                }
                ObjectRemoval.announce(loop, target, what, at: held.timestamp) { [self] failure in
                    if let failure { end { fail(failure) } } else { remove(target, held) }
                }
            }
        }
        self.reservation = reservation
        reservation.start()
    }

    private func remove(_ target: ObjectTarget, _ held: ObjectReservation.Held) {
        reservation?.isWritten = true
        ObjectChanges.delete(loop, target, held: held) { [self] outcome in
            end {
                switch outcome {
                case .stored: respond(.noContent, headers())
                case .missing: fail(S3Error(.conditionalRequestConflict))
                case .unavailable(let failure): fail(failure)
                }
            }
        }
    }

    private func end(_ answer: () -> Void) {
        reservation?.release()
        reservation = nil
        answer()
    }

    /// Answers the request when not.
    private func allows(_ condition: DeleteCondition, _ found: ObjectRemoval.Found) -> Bool {
        switch found {
        case .unavailable(let failure): fail(failure)
        case .missing: fail(SwiftError(404))
        case .found(let reply, let object):
            if condition.allows(object, reply) { return true }
            fail(S3Error(.preconditionFailed))
        }
        return false
    }

    /// In a bucket that keeps versions a mark comes above the one that the client means, and above no other.
    private func mark(_ target: ObjectTarget, over version: VersionID?) {
        guard let version else { return remove(target, nil) }
        let id = VersionID(loop.timestamps.next())
        DeletionMark.write(loop, target.version(id)) { [self] failure in
            if let failure { return fail(failure) }
            NameRemoval.run(loop, target, ifLeadsTo: version) { [self] failure, current in
                if let failure { return fail(failure) }
                guard current == nil else {
                    return ObjectChanges.delete(loop, target.version(id)) { [self] _ in
                        fail(S3Error(.conditionalRequestConflict))
                    }
                }
                versionID = id.text
                target.tell(.deletionMark, about: EventSource.Subject(version: id), at: id.timestamp, loop) {
                    [self] failure in
                    if let failure { return fail(failure) }
                    var headers = headers()
                    headers.append("x-amz-delete-marker", "true")
                    respond(.noContent, headers)
                }
            }
        }
    }
}

/// How an object has to be that is deleted (`If-Match`, `x-amz-if-match-size`, `x-amz-if-match-last-modified-time`).
struct DeleteCondition {
    private let tags: Preconditions
    private let size: [UInt8]?
    private let modified: [UInt8]?

    init(_ head: RequestHead) {
        tags = Preconditions(head)
        size = head.value(of: "x-amz-if-match-size")
        modified = head.value(of: "x-amz-if-match-last-modified-time")
    }

    var isEmpty: Bool { !tags.hasTags && size == nil && modified == nil }

    func allows(_ object: ObjectHead, _ reply: ObjectReply) -> Bool {
        guard tags.allowsWrite(over: object.visibleETag) else { return false }
        if let size, size.decimal.map({ Int64(clamping: $0) }) != StoredType(object.contentType).size(of: object.size) {
            return false
        }
        guard let modified else { return true }
        return HTTPDate.parse(modified) == SwiftTimestamp.ceilingSeconds(reply.timestamp.ticks)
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
        var isConditional: Bool
    }

    override var longestBody: Int { 4 << 20 }
    override var needsChecksum: Bool { true }

    /// Whether the sender may delete objects of which the policy says nothing.
    private var mayWrite = false

    override func run() {
        guard let account, let container else { return fail(SwiftError(404)) }
        let question = Authorization.Question(
            action: .write, target: .object, account: account, referrer: head.value(of: "referer"))
        reach(question, container: container) { [self] result in
            switch result {
            case .failure(let error)
            where (error.status != 401 && error.status != 403) || (facts?.policy == nil && s3?.policies == nil):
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
            let isConditional = ["ETag", "LastModifiedTime", "Size"].contains { object.child($0) != nil }
            items.append(Item(key: key, version: object.value(of: "VersionId"), isConditional: isConditional))
        }
        delete(items, isQuiet: document.child("Quiet")?.trimmedText.equalsIgnoringCase("true") ?? false)
    }

    private func delete(_ items: [Item], isQuiet: Bool) {
        var results = [Result<S3Deletion, S3Error>](repeating: .failure(S3Error(.internalError)), count: items.count)
        // Versions of one object go one after the other: each time another one becomes the current one.
        let groups = Array(Dictionary(grouping: items.indices) { items[$0].key }.values)
        let eventLoop = loop.eventLoop
        BoundedTasks.run(groups.count, width: Self.width, on: eventLoop) { [self] group in
            let promise = eventLoop.makePromise(of: Void.self)
            func next(_ rest: ArraySlice<Int>) {
                guard let index = rest.first else { return promise.succeed() }
                delete(items[index]) { result in
                    results[index] = result
                    next(rest.dropFirst())
                }
            }
            next(groups[group][...])
            return promise.futureResult
        }.assumeIsolated().whenComplete { [self] _ in answer(items, results, isQuiet) }
    }

    private func delete(_ item: Item, then: @escaping (Result<S3Deletion, S3Error>) -> Void) {
        guard !isGone else { return then(.failure(S3Error(.internalError))) }
        guard item.key.count <= api.constraints.maxObjectNameLength else {
            return then(.failure(S3Error(.keyTooLongError)))
        }
        guard !item.key.contains(0), let facts else { return then(.failure(S3Error(.invalidArgument))) }
        // One that is not as it should be stays: DeleteObject can tell.
        guard !item.isConditional else { return then(.failure(S3Error(.notImplemented))) }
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
        let action = version == nil ? "s3:DeleteObject" : "s3:DeleteObjectVersion"
        consultPolicy(action, facts, key: item.key, version: version) { [self] verdict in
            let isAllowed = verdict == .allowed || (verdict == .silent && mayWrite && (version == nil || isOwner))
            guard isAllowed else { return then(.failure(S3Error(.accessDenied))) }
            askToBypassGovernance(facts, key: item.key) { [self] isBypassing in
                S3Deletion.run(self, target, version, bypassing: isBypassing) { [self] result in
                    then(result.mapError { s3?.error(for: $0, of: self) ?? S3Error(.internalError) })
                }
            }
        }
    }

    private func answer(_ items: [Item], _ results: [Result<S3Deletion, S3Error>], _ isQuiet: Bool) {
        var xml = XMLWriter("DeleteResult", capacity: 128 + items.count * 128)
        for (item, result) in zip(items, results) {
            switch result {
            case .success(let deletion):
                guard !isQuiet else { continue }
                xml.add("Deleted") { xml in
                    xml.add("Key", item.key)
                    if let version = item.version { xml.add("VersionId", version) }
                    guard deletion.isMark else { return }
                    xml.add("DeleteMarker", true)
                    xml.add("DeleteMarkerVersionId", deletion.version ?? [])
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
