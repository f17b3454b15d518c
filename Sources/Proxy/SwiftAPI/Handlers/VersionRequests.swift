import Access
import HTTPServer
import NIOCore
import StorageWire

extension ObjectRequest {
    /// For handlers of requests with `version-id`.
    fileprivate func choice() -> (ObjectTarget, VersionChoice)? {
        guard let target = target() else { return nil }
        do throws(OperationError) {
            let choice = try call.sourceVersion(of: self) ?? .unversioned
            if case .version = choice {
                guard facts?.hasVersions ?? false else {
                    throw OperationError(.invalid, "version-aware operations require that the container is versioned")
                }
                try checkVersions(of: target.account)
            }
            return (target, choice)
        } catch {
            fail(error)
            return nil
        }
    }
}

/// GET and HEAD with `version-id`.
final class VersionGet: SwiftObjectGet {
    override func run() {
        guard let (target, choice) = choice() else { return }
        switch choice {
        case .unversioned: begin(target)
        case .version(let id):
            versionID = id.text
            begin(target.version(id))
        }
    }

    override func isShown(_ object: ObjectHead) -> Bool {
        guard wantsUnversioned else {
            guard object.contentType == DeletionMark.contentType else { return true }
            isMark = true
            return false
        }
        guard object.currentVersion == nil else { return false }
        versionID = Array("null".utf8)
        return true
    }

    private var isMark = false

    override func missing() {
        guard isMark else {
            versionID = nil
            return super.missing()
        }
        var headers = headers()
        headers.append("Content-Type", bytes: DeletionMark.contentType)
        respond(.notFound, headers, body: ByteBuffer(bytes: SwiftErrorBody.html(404)))
        finish()
    }
}

/// PUT with `version-id`: makes a version that is there the current one again.
final class VersionPut: WholeBodyRequest {
    override var longestBody: Int { 0 }
    override var tooLong: OperationError {
        OperationError(.invalid, "PUT version-id requests require a zero byte body")
    }

    override func run() {
        guard choice() != nil else { return }
        guard head.isChunked || head.contentLength != nil else {
            return fail(OperationError(.lengthRequired, "Missing Content-Length header."))
        }
        readBody()
    }

    override func received(_ body: ByteBuffer) {
        guard let (target, choice) = choice() else { return }
        guard case .version(let id) = choice else { return fail(OperationError(.invalid, "Invalid version parameter")) }
        ObjectRemoval.find(loop, target.version(id)) { [self] found in
            switch found {
            case .unavailable(let failure): fail(failure)
            case .found(let reply, let object) where object.contentType != DeletionMark.contentType:
                let version = StoredVersion(id: id, place: target.version(id), reply: reply, head: object)
                VersionStack.raise(loop, version) { [self] failure in
                    if let failure { return fail(failure) }
                    restore(CurrentVersion(id, object), object, reply.timestamp, target)
                }
            case .found, .missing: fail(Self.missingVersion)
            }
        }
    }

    private func restore(
        _ version: CurrentVersion, _ object: ObjectHead, _ timestamp: Timestamp, _ target: ObjectTarget
    ) {
        CurrentVersionWrite.run(loop, target, version) { [self] outcome in
            switch outcome {
            case .conditionFailed: fail(OperationError(.preconditionFailed))
            case .gone: fail(Self.missingVersion)
            case .unavailable(let failure): fail(failure)
            case .stored:
                target.queueForRemotes(loop) { [self] failure in
                    if let failure { return fail(failure) }
                    versionID = version.id.text
                    var headers = headers()
                    headers.append("Content-Type", "text/html; charset=UTF-8")
                    headers.append("Etag", bytes: ByteText.hex(object.etag))
                    headers.append("Last-Modified", bytes: SwiftTimestamp.lastModified(timestamp.ticks))
                    respond(.created, headers)
                }
            }
        }
    }

    private static let missingVersion = OperationError(.notFound, "The specified version does not exist")
}

/// POST with `version-id`: versions stay as they are.
final class VersionPost: ObjectRequest {
    override func run() { fail(OperationError(.invalid, "POST to a specific version is not allowed")) }
}

/// DELETE with `version-id`: one version goes, for good.
final class VersionDelete: ObjectRequest {
    override func run() {
        guard let (target, choice) = choice() else { return }
        guard case .version(let id) = choice else { return removeName(target) }
        versionID = id.text
        ObjectRemoval.run(loop, target, id) { [self] outcome, current in
            currentVersionID = current?.text ?? Array("null".utf8)
            answer(outcome)
        }
    }

    /// `null` deletes whatever is under the object's own name, as in OpenStack Swift: an unversioned object, or the
    /// link to the current version. Every version stays, and no delete marker is written.
    private func removeName(_ target: ObjectTarget) {
        guard facts?.hasVersions ?? false else {
            return ObjectRemoval.runUnversioned(loop, target) { [self] in answer($0) }
        }
        ObjectRemoval.find(loop, target) { [self] found in
            guard case .found(_, let object) = found, let current = object.currentVersion else {
                return ObjectRemoval.runUnversioned(loop, target) { [self] in answer($0) }
            }
            ObjectRemoval.announce(loop, target, found) { [self] failure in
                if let failure { return fail(failure) }
                NameRemoval.run(loop, target, ifLeadsTo: current) { [self] failure, _ in
                    if let failure { return answer(.unavailable(failure)) }
                    let time = loop.timestamps.next(after: found.timestamp)
                    target.queueForRemotes(loop) { [self] in answer($0.map { .unavailable($0) } ?? .removed(time)) }
                }
            }
        }
    }

    private var currentVersionID: [UInt8]?

    override func headers(capacity: Int) -> ResponseHeaders {
        var headers = super.headers(capacity: capacity)
        if let currentVersionID { headers.append("X-Object-Current-Version-Id", bytes: currentVersionID) }
        return headers
    }
}
