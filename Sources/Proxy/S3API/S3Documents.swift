import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// GetBucketAccelerateConfiguration: clients that manage buckets ask for it, and there is none.
final class S3AccelerationGet: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        var xml = XMLWriter("AccelerateConfiguration")
        respond(xml.finish())
    }
}

// MARK: Changes

extension GatewayRequest {
    /// Bytes that an item may have.
    fileprivate static var longestItem: Int { CompressedItem.maxStoredLength }

    /// Returns the stored form of a bucket's configuration.
    static func stored(configuration value: [UInt8]) throws(S3Error) -> [UInt8] {
        guard let stored = CompressedItem.stored(value) else {
            throw S3Error(
                .maxMessageLengthExceeded,
                "A configuration has at most \(CompressedItem.maxLength) bytes, and \(longestItem) when compressed")
        }
        return stored
    }

    /// Sets an item of the bucket that the request names; an empty value takes it away.
    func change(_ name: [UInt8], _ value: [UInt8], beside others: [ObjectHead.Header] = [], then: @escaping () -> Void)
    {
        let stored: [UInt8]
        do { stored = try Self.stored(configuration: value) } catch { return fail(error) }
        guard let account, let container else { return fail(OperationError(.notFound)) }
        let target = TableTarget(cluster: loop.cluster, account: account, container: container)
        TableRead.run(loop, target) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): fail(failure)
            case .state(let state) where !state.isLive: fail(OperationError(.notFound))
            case .state(let state):
                let metadata = [ObjectHead.Header(name: name, value: stored)] + others
                guard value.isEmpty || state.head?.hasRoom(for: metadata) ?? true else {
                    return fail(
                        S3Error(
                            .maxMessageLengthExceeded,
                            "All that is set for the bucket is too long together: make policies, rules and lists shorter"
                        ))
                }
                ContainerChanges.post(loop, target, metadata: metadata, state: state) { [self] outcome in
                    switch changed(outcome, target) {
                    case .failure(let error): fail(error)
                    case .success: then()
                    }
                }
            }
        }
    }

    /// The bucket as it is now, whatever is remembered of it.
    func readBucket(then: @escaping (TableHead) -> Void) {
        guard let account, let container else { return fail(OperationError(.notFound)) }
        let target = TableTarget(cluster: loop.cluster, account: account, container: container)
        TableRead.run(loop, target) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): fail(failure)
            case .state(let state):
                guard state.isLive, let head = state.head else { return fail(OperationError(.notFound)) }
                then(head)
            }
        }
    }
}

extension ObjectRequest {
    /// The object that the request is about, or the version of it; answers the request when it is not there.
    func place(then: @escaping (ObjectTarget) -> Void) {
        guard let target = target() else { return }
        do throws(S3Error) {
            let version = try s3.version
            if case .version(let id)? = version {
                guard isOwner else { throw S3Error(.accessDenied) }
                versionID = id.text
                return then(target.version(id))
            }
            // A name in a bucket with versions leads to one of them, which has the metadata.
            ObjectRemoval.find(loop, target) { [self] found in
                switch found {
                case .unavailable(let failure): fail(failure)
                case .missing: fail(OperationError(.notFound))
                case .found(_, let object):
                    guard let current = object.currentVersion else { return then(target) }
                    guard version == nil else { return S3NullVersion.findAgain(self) { [self] in place(then: then) } }
                    versionID = current.text
                    then(target.version(current))
                }
            }
        } catch {
            fail(error)
        }
    }

    private func placeForChange(then: @escaping (ObjectTarget) -> Void) {
        place { [self] target in
            guard s3.parameters.contains("legal-hold") || s3.parameters.contains("retention"), let facts,
                VersionName.decode(target.object)?.id.isNull ?? true
            else { return then(target) }
            loop.afterLockIsKnown(of: facts.head) { [self] failure in
                if let failure { fail(failure) } else { then(target) }
            }
        }
    }

    func readObject(then: @escaping (ObjectHead) -> Void) {
        place { [self] target in
            ObjectRemoval.find(loop, target) { [self] found in
                switch found {
                case .unavailable(let failure): fail(failure)
                case .found(_, let object) where object.contentType != DeletionMark.contentType: then(object)
                case .missing, .found: fail(OperationError(.notFound))
                }
            }
        }
    }

    /// Sets an item of the object; `nil` takes it away.
    func changeObject(_ name: [UInt8], _ value: [UInt8]?, then: @escaping () -> Void) {
        guard value?.count ?? 0 <= Self.longestItem else { return fail(S3Error(.maxMessageLengthExceeded)) }
        changeObject({ $0.with(name, value) }) { [self] isFound in
            if isFound { then() } else { fail(OperationError(.notFound)) }
        }
    }

    /// - Parameters:
    ///   - change: `nil` leaves the object as it is.
    ///   - then: whether it was there and has been changed.
    func changeObject(_ change: @escaping (ObjectHead) -> ObjectHead?, then: @escaping (Bool) -> Void) {
        placeForChange { [self] target in
            var (isMark, hasMoved) = (false, false)
            let changed = { [self] (reply: ObjectReply) -> ObjectHead? in
                let object = live(reply)
                isMark = object?.contentType == DeletionMark.contentType
                hasMoved = object?.currentVersion != nil
                let new = isMark || hasMoved ? nil : object.flatMap(change)?.unmodified(since: reply.timestamp)
                guard facts?.hasVersions == true, let object,
                    let attribute = ChangeTimes.Attribute(subresource: S3Operation.part(s3.parameters))
                else { return new }
                return new?.changed(attribute, from: object, at: loop.timestamps.next())
            }
            ObjectChanges.update(loop, target, change: changed) { [self] outcome in
                switch outcome {
                case .missing where hasMoved: S3NullVersion.findAgain(self) { [self] in changeObject(change, then: then) }
                case .missing: if isMark { fail(S3Error(.methodNotAllowed)) } else { then(false) }
                case .unavailable(let failure): fail(failure)
                case .stored: then(true)
                }
            }
        }
    }
}

/// The version `null` moves from its key to the other versions, also while a request for it runs.
enum S3NullVersion {
    /// Another node can move it before this one has heard of versioning, so the bucket's settings do not matter.
    static func isNamed(by request: ObjectRequest) -> Bool {
        request.s3.parameters.value(of: "versionId")?.equals("null") == true
    }

    /// Looks for it again if the request names it, and goes on. Without `otherwise`, responds if it is gone.
    static func findAgain(_ request: ObjectRequest, otherwise: (() -> Void)? = nil, then: @escaping () -> Void) {
        guard (try? request.s3.version) != nil else { return then() }
        guard let target = request.target() else { return }
        NullVersion.locate(request.loop, target) { result in
            guard !request.isGone else { return }
            switch result {
            case .failure(let failure): request.fail(failure)
            case .success(nil): if let otherwise { otherwise() } else { request.fail(S3Error(.noSuchVersion)) }
            case .success(let version?):
                request.s3.nullVersion = version
                then()
            }
        }
    }
}

extension GatewayRequest {
    /// Finds out what is meant where the version `null` is named; answers the request when that can't be told.
    func resolve(
        _ version: VersionChoice?, of key: [UInt8], in bucket: ContainerFacts, then: @escaping (VersionChoice?) -> Void
    ) {
        guard version == .unversioned, bucket.hasVersions, let target = bucket.target(key, in: loop.cluster) else {
            return then(version)
        }
        NullVersion.find(loop, target) { [self] result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(let version): then(version)
            }
        }
    }
}
