import Access
import HTTPServer
import NIOCore
import StorageWire

/// Requests by which another store keeps a container the same as one of its own.
///
/// Their signature opens the object that it names and nothing else, and what they write is of the time that was signed with it. From
/// all others `X-Timestamp` means nothing.
extension SyncSettings {
    /// Whether a request shows a signature, or comes from an allowed host with the key of the container.
    func isMeant(by head: RequestHead, for endpoint: GatewayEndpoint, from exchange: HTTPExchange) -> Bool {
        guard head.contains(.timestamp) else { return false }
        if head.first("x-container-sync-auth") != nil { return true }
        // With a container it is a new key, from its owner.
        guard case .object = endpoint else { return false }
        return isKeyMeant(by: head, from: exchange)
    }

    private func isKeyMeant(by head: RequestHead, from exchange: HTTPExchange) -> Bool {
        guard head.first("x-container-sync-key") != nil, let address = exchange.remoteAddress?.ipAddress else {
            return false
        }
        return allows(host: address)
    }

    /// Whether a request may do what it asks for in a container with this key.
    fileprivate func admits(_ head: RequestHead, userKey: [UInt8]) -> Bool {
        guard let text = head.value(of: "x-container-sync-auth") else {
            // Digests are compared, so that the time tells nothing about the key.
            let given = KeyedDigest.sha256.code(of: head.value(of: "x-container-sync-key") ?? [], key: Self.purpose)
            return KeyedDigest.sha256.verify(given, of: userKey, key: Self.purpose)
        }
        guard let signature = SyncSignature(text), let realm = realm(named: signature.realm) else { return false }
        let path = head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }
        let request = SyncSignature.Request(
            method: Array(head.methodBytes), path: PercentEncoding.encoded(PercentEncoding.decoded(path)),
            timestamp: head.value(of: "x-timestamp") ?? [])
        return signature.isValid(for: request, in: realm, userKey: userKey)
    }

    private static let purpose = Array("container sync".utf8)
}

extension GatewayRequest {
    static let invalidSync = OperationError(
        .unauthenticated, "X-Container-Sync-Auth header not valid; contact cluster operator for support.")

    /// Seconds that the clock of another store may be ahead. What is written after a time to come has to be given a later one.
    private static let longestLead: Int64 = 60

    /// What takes a request of a sync: parameters, and headers that lead elsewhere, have no effect.
    static func ofSync(_ endpoint: GatewayEndpoint, _ head: RequestHead) -> GatewayRequest.Type {
        guard case .object = endpoint else { return GatewayRequest.self }
        return switch head.method {
        case .head: SyncedHead.self
        case .put where head.first("x-static-large-object")?.isTrueValue ?? false: SyncedManifestPut.self
        case .put: head.first("x-symlink-target") == nil ? SwiftObjectPut.self : SymlinkPut.self
        case .post: ObjectPost.self
        case .delete: ObjectDelete.self
        case .get, .copy, .options, .patch, .trace, .connect, .other: GatewayRequest.self
        }
    }

    /// Lets a request do what a sync has signed it for, or answers 401.
    func enter(by settings: SyncSettings, then: @escaping () -> Void) {
        let methods: [HTTPMethod] = [.put, .post, .delete, .head]
        guard case .object(let account, let container, _) = endpoint, methods.contains(head.method) else {
            return fail(Self.invalidSync)
        }
        find(account: account, container: container) { [self] result in
            guard case .success(let facts) = result else {
                if case .failure(let failure) = result { fail(failure) }
                return
            }
            guard let facts, let key = facts.head.value(of: "X-Container-Sync-Key"),
                settings.admits(head, userKey: key)
            else { return fail(Self.invalidSync) }
            do throws(OperationError) {
                if head.method != .head { signedTime = try timeOfSync(facts) }
                pass = Pass(account: account, container: container)
                then()
            } catch {
                fail(error)
            }
        }
    }

    private func timeOfSync(_ facts: ContainerFacts) throws(OperationError) -> Timestamp {
        guard facts.versioning != .kept else {
            throw OperationError(.invalid, "A container with object versioning configured can't be synced to")
        }
        guard let time = VersionID(parsing: head.value(of: "x-timestamp") ?? [])?.timestamp, time > .never else {
            throw OperationError(.invalid, "X-Timestamp should be a UNIX timestamp float value")
        }
        guard time.seconds <= timestampNow.seconds + Self.longestLead else {
            throw OperationError(.invalid, "X-Timestamp is in the future: the clocks of the stores are apart")
        }
        return time
    }

    /// When something stands against a write: of a sync it is something newer, and the write is done with.
    var contradiction: OperationError { OperationError(signedTime == nil ? .preconditionFailed : .superseded) }
}

/// HEAD, by which another store learns whether it has something newer: of the very object, wherever that leads.
final class SyncedHead: ObjectRequest {
    override func run() {
        guard let target = target() else { return }
        ObjectRemoval.find(loop, target) { [self] found in
            switch found {
            case .missing: fail(OperationError(.notFound))
            case .unavailable(let failure): fail(failure)
            case .found(let reply, let object):
                respond(.ok, swiftHeaders(of: object, ObjectView(object), timestamp: reply.timestamp))
            }
        }
    }
}

extension ObjectRequest {
    /// Deletes what is not newer, also where a deletion would bring an archived version back: that the other store has done itself.
    func removeSynced(_ target: ObjectTarget, at timestamp: Timestamp) {
        func remove() {
            ObjectChanges.delete(loop, target, at: timestamp) { [self] outcome in
                switch outcome {
                case .stored(let timestamp): answer(.removed(timestamp))
                case .missing: fail(OperationError(.conflict))
                case .unavailable(let failure): fail(failure)
                }
            }
        }
        guard target.events != nil else { return remove() }
        ObjectRemoval.find(loop, target) { [self] found in
            if case .unavailable(let failure) = found { return fail(failure) }
            guard found.timestamp < timestamp else { return remove() }
            ObjectRemoval.announce(loop, target, found, at: timestamp) { [self] failure in
                if let failure { fail(failure) } else { remove() }
            }
        }
    }
}

/// PUT of a static large object whose manifest was checked where it was made. The segments may come later.
final class SyncedManifestPut: WholeBodyRequest {
    private var upload: ObjectUpload?

    /// With what is noted of each segment, as `ManifestStore` allows.
    override var longestBody: Int { 2 * gateway.constraints.maxManifestSize }

    override func run() {
        if target() != nil { readBody() }
    }

    override func disconnected(_ reason: DisconnectReason) {
        super.disconnected(reason)
        upload?.cancel()
        upload = nil
    }

    override func received(_ body: ByteBuffer) {
        guard let target = target() else { return }
        do throws(OperationError) {
            guard let whole = StaticManifest.whole(of: Array(body.readableBytesView)) else {
                throw OperationError(.invalid, "The manifest can't be read")
            }
            var metadata = try ObjectMetadata(
                put: head, object: target.object, now: loop.timestamps.datingTicks, constraints: gateway.constraints,
                isManifest: true)
            metadata.contentType = StoredType(visible: metadata.contentType[...], whole: whole).bytes
            metadata.items.set(MetadataItem(name: ObjectMetadata.staticLargeObject, value: Array("True".utf8)))
            let expected = head.value(of: "etag").map { Preconditions.unquoted($0).map(ASCII.lower) }
            let upload = ObjectUpload.make(
                loop, target, metadata, expectedLength: Int64(body.readableBytes),
                accepts: { etag, _ in expected.map { $0 == ByteText.hex(etag) } ?? true },
                completion: { [self] outcome, _ in
                    self.upload = nil
                    switch outcome {
                    case .stored(_, let etag, _):
                        var headers = headers()
                        headers.append("Content-Type", "text/html; charset=UTF-8")
                        headers.append("Etag", bytes: ByteText.hex(etag))
                        respond(.created, headers)
                    case .conditionFailed: fail(contradiction)
                    case .refused: fail(OperationError(.checksumMismatch))
                    case .unavailable(let failure): fail(failure)
                    }
                })
            upload.timestamp = signedTime
            if let facts, facts.encryption != nil {
                upload.addPreparation { [loop] in
                    SegmentEncryption.check(syncedManifest: Array(body.readableBytesView), in: facts, loop, then: $0)
                }
            }
            self.upload = upload
            upload.write(body)
            upload.finish()
        } catch {
            fail(error)
        }
    }
}
