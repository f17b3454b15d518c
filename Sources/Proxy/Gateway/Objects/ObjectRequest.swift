import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// What requests for an object have in common.
class ObjectRequest: GatewayRequest {
    /// Of a storage policy that came while this node was away.
    static let unknownPolicy = StorageFailure(.busy, "the container's storage policy is not known here yet")

    /// Name and places of the object in the path; answers 404 when its container is not there.
    func target() -> ObjectTarget? {
        guard case .object(_, _, let object) = endpoint, let facts else {
            fail(OperationError(.notFound))
            return nil
        }
        let target = target(object, in: facts)
        if target == nil { fail(Self.unknownPolicy) }
        return target
    }

    /// The key that the client has sent for what it reads.
    var customerKey: CustomerKey? { nil }

    /// What was found, with a body that can be read; answers the request when it is encrypted and can't be.
    func unlocked(_ reply: ObjectReply, of object: ObjectHead, _ read: ObjectRead) -> ObjectReply? {
        guard customerKey != nil || object.item(S3Item.encryption) != nil else { return reply }
        do throws(EncryptionProblem) {
            return try read.unlock(reply, of: object, with: customerKey, loop.objectKeys)
        } catch {
            if s3 != nil {
                fail(S3Error(error))
            } else {
                fail(OperationError(error == .unavailable ? .unavailable : .forbidden))
            }
            return nil
        }
    }

    /// Headers that describe an object, whatever was asked of it.
    func headers(of object: ObjectHead, _ view: ObjectView, timestamp: Timestamp) -> ResponseHeaders {
        var headers = headers(capacity: 640)
        view.contentType.withUnsafeBytes { headers.append("Content-Type", bytes: $0) }
        if view.isLarge {
            headers.append("Etag", bytes: Preconditions.quoted(view.etag))
            if object.isStaticManifest { headers.append("X-Manifest-Etag", bytes: ByteText.hex(object.etag)) }
        } else if !view.etag.isEmpty {
            headers.append("Etag", bytes: view.etag)
        }
        headers.append("Last-Modified", bytes: SwiftTimestamp.lastModified(timestamp.ticks))
        headers.append("X-Timestamp", bytes: SwiftTimestamp.header(timestamp.ticks))
        headers.append("Accept-Ranges", "bytes")
        if object.deleteAt > 0 { headers.append("X-Delete-At", object.deleteAt) }
        guard let temporaryURL else {
            for item in object.headers where !S3Item.isOne(item.name) {
                headers.append(MetadataItem(name: item.name, value: item.value))
            }
            return headers
        }
        var disposition: [UInt8]?
        for item in object.headers
        where !TemporaryURL.hides(item.name) && !item.name.equals("Expires") && !S3Item.isOne(item.name) {
            if item.name.equals("Content-Disposition") {
                disposition = item.value
            } else {
                headers.append(MetadataItem(name: item.name, value: item.value))
            }
        }
        headers.append(
            "Content-Disposition", bytes: temporaryURL.disposition(of: object.clientName, stored: disposition))
        headers.append("Expires", bytes: HTTPDate.text(Int(clamping: temporaryURL.expires)))
        return headers
    }

    /// When an object has changed last, as the API of the request sees it.
    func modified(_ object: ObjectHead, _ reply: ObjectReply) -> Timestamp {
        s3 == nil ? reply.timestamp : object.modified(reply.timestamp)
    }

    /// The object that a replica's answer describes, unless it has expired and the caller may not see that.
    func live(_ reply: ObjectReply) -> ObjectHead? {
        guard let object = try? ObjectHead(decoding: reply.head), !object.isExpired(at: gateway.now()) || opensExpired
        else { return nil }
        return object
    }
}

/// POST: new metadata for an object.
final class ObjectPost: ObjectRequest {
    override func run() {
        guard let target = target() else { return }
        guard head.value(of: "x-symlink-target") == nil else {
            return fail(OperationError(.invalid, "A PUT request is required to set a symlink target"))
        }
        do throws(OperationError) {
            update(target, try ObjectHeaders(head, now: loop.timestamps.wallTicks(), constraints: gateway.constraints))
        } catch {
            fail(error)
        }
    }

    private func update(_ target: ObjectTarget, _ given: ObjectHeaders) {
        var link: StoredType.Link?
        var version: VersionID?
        var isLocked = false
        ObjectChanges.update(
            loop, target, at: signedTime,
            change: { [self] reply in
                guard let object = live(reply) else { return nil }
                link = object.link
                version = object.currentVersion
                // What is locked does not expire.
                isLocked = given.deleteAt != nil && ObjectRemoval.isLocked(object, target, false, loop)
                guard !isLocked else { return nil }
                var metadata = object.metadata.posted(given)
                if version != nil { metadata.items.removeAll { $0.name != ObjectMetadata.versionID } }
                return object.with(metadata)
            },
            completion: { [self] outcome in
                switch outcome {
                case .missing: fail(isLocked ? ObjectRemoval.locked : OperationError(.notFound))
                case .unavailable(let failure): fail(failure)
                case .stored:
                    if let version {
                        // The name has its end and what its listing tells; the rest is the version's, which stays when the name ends.
                        var lasting = given
                        lasting.deleteAt = nil
                        return update(target.version(version), lasting)
                    }
                    if let link { return redirect(along: link, from: target.account) }
                    var headers = headers()
                    headers.append("Content-Type", "text/html; charset=UTF-8")
                    respond(.accepted, headers, body: ByteBuffer(bytes: SwiftErrorBody.html(202)))
                }
            })
    }

    /// The link has the metadata now, which may not be what the client wanted.
    private func redirect(along link: StoredType.Link, from account: [UInt8]) {
        var headers = headers()
        headers.append("Content-Type", "text/html; charset=UTF-8")
        headers.append("Location", bytes: link.location(from: account))
        if let etag = link.etag { headers.append("X-Symlink-Target-Etag", bytes: etag) }
        let text =
            "The requested POST was applied to a symlink. POST directly to the target to apply requested metadata."
        respond(.temporaryRedirect, headers, body: ByteBuffer(string: text))
    }
}

/// DELETE of an object.
final class ObjectDelete: ObjectRequest {
    override func run() {
        guard let target = target() else { return }
        let deleteAt = head.value(of: "x-if-delete-at")
        let moment = deleteAt.flatMap(\.signedDecimal)
        guard deleteAt == nil || moment != nil else {
            return fail(OperationError(.invalid, "Bad X-If-Delete-At header value"))
        }
        if let signedTime { return removeSynced(target, at: signedTime) }
        ObjectRemoval.run(loop, target, ifDeleteAt: moment) { [self] outcome in
            answer(outcome)
        }
    }
}

extension ObjectRequest {
    /// Answers a DELETE.
    func answer(_ outcome: ObjectRemoval.Outcome) {
        switch outcome {
        case .missing(let version):
            versionID = version?.text ?? versionID
            fail(OperationError(.notFound))
        case .conditionFailed: fail(OperationError(.preconditionFailed))
        case .refused(let error): fail(error)
        case .unavailable(let failure): fail(failure)
        case .removed(let timestamp, let version):
            versionID = version?.text ?? versionID
            var headers = headers()
            headers.append("Content-Type", "text/html; charset=UTF-8")
            headers.append("X-Timestamp", bytes: SwiftTimestamp.header(timestamp.ticks))
            respond(.noContent, headers)
        }
    }
}
