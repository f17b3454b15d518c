import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// What only the S3 API tells of buckets and objects. It lies among their other metadata, under names that no client can give: those begin with a capital letter.
enum S3Item {
    static let accessControlList = Array("s3-acl".utf8)
    static let tags = Array("s3-tags".utf8)
    static let checksum = Array("s3-checksum".utf8)
    static let cors = Array("s3-cors".utf8)
    static let policy = Array("s3-policy".utf8)
    /// Of a bucket: that its policy binds its owner also where it is about the policy itself.
    static let policyBindsOwner = Array("s3-policy-binds-owner".utf8)
    static let publicAccess = Array("s3-public-access".utf8)
    static let ownership = Array("s3-ownership".utf8)
    static let lifecycle = Array("s3-lifecycle".utf8)
    /// Of a bucket: that its lifecycle rules move no small objects.
    static let smallObjectsStay = Array("s3-small-objects-stay".utf8)
    static let lock = Array("s3-lock".utf8)
    static let retention = Array("s3-retention".utf8)
    /// Of an object: its lock. Of a bucket: how new objects are encrypted.
    static let encryption = Array("s3-encryption".utf8)
    /// Of a bucket: `BucketKeyEnabled`. It saves calls to a key service, and here there are none.
    static let bucketKey = Array("s3-bucket-key".utf8)
    /// Of a bucket: `SSE-C` where it takes no objects that are encrypted with keys of clients, or `NONE`.
    static let blockedEncryption = Array("s3-blocked-encryption".utf8)
    static let legalHold = Array("s3-legal-hold".utf8)
    static let logging = Array("s3-logging".utf8)
    /// Of a bucket: the region that it was made for, if one was named.
    static let region = Array("s3-region".utf8)
    static let website = Array("s3-website".utf8)
    static let notifications = Array("s3-notifications".utf8)
    static let inventory = Array("s3-inventory".utf8)
    /// Of a bucket: where its objects are copied to. Of an object: what has come of that.
    static let replication = Array("s3-replication".utf8)
    /// Of a bucket: who pays for requests, where that is not its owner.
    static let payer = Array("s3-payer".utf8)
    /// When which inventory was written last.
    static let inventoryDays = Array("s3-inventory-days".utf8)
    /// Of an object: where the website of its bucket sends browsers that want it.
    static let redirect = Array("s3-redirect".utf8)
    /// Of an object, where that is not the owner of the bucket.
    static let owner = Array("s3-owner".utf8)
    /// Of an upload in parts: the user who has begun it.
    static let initiator = Array("s3-initiator".utf8)

    static func isOne(_ name: [UInt8]) -> Bool { name.first == UInt8(ascii: "s") }
}

extension TableHead {
    func item(_ name: [UInt8]) -> [UInt8]? { storedItem(name).flatMap { CompressedItem.value(ofStored: $0) } }
}

extension ObjectHead {
    func item(_ name: [UInt8]) -> [UInt8]? { headers.first { $0.name == name }?.value }

    /// The same with another item; `nil` takes it away.
    func with(_ name: [UInt8], _ value: [UInt8]?) -> ObjectHead {
        var head = self
        head.headers.removeAll { $0.name == name }
        if let value { head.headers.append(Header(name: name, value: value)) }
        return head
    }
}

/// GetBucketAccelerateConfiguration: clients that manage buckets ask for it, and there is none.
final class S3AccelerationGet: SwiftRequest {
    override func run() {
        guard isOwner else { return fail(SwiftError(403)) }
        var xml = XMLWriter("AccelerateConfiguration")
        respond(xml.finish())
    }
}

// MARK: Changes

extension SwiftRequest {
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
        guard let account, let container else { return fail(SwiftError(404)) }
        let target = TableTarget(cluster: loop.cluster, account: account, container: container)
        TableRead.run(loop, target) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): fail(failure)
            case .state(let state) where !state.isLive: fail(SwiftError(404))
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
        guard let account, let container else { return fail(SwiftError(404)) }
        let target = TableTarget(cluster: loop.cluster, account: account, container: container)
        TableRead.run(loop, target) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): fail(failure)
            case .state(let state):
                guard state.isLive, let head = state.head else { return fail(SwiftError(404)) }
                then(head)
            }
        }
    }
}

extension ObjectRequest {
    /// The object that the request is about, or the version of it; answers the request when it is not there.
    func place(then: @escaping (ObjectTarget) -> Void) {
        guard let target = target(), let s3 else { return }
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
                case .missing: fail(SwiftError(404))
                case .found(_, let object):
                    guard let current = object.currentVersion else { return then(target) }
                    guard version == nil else { return fail(S3Error(.noSuchVersion)) }
                    versionID = current.text
                    then(target.version(current))
                }
            }
        } catch {
            fail(error)
        }
    }

    func readObject(then: @escaping (ObjectHead) -> Void) {
        place { [self] target in
            ObjectRemoval.find(loop, target) { [self] found in
                switch found {
                case .unavailable(let failure): fail(failure)
                case .found(_, let object) where object.contentType != DeletionMark.contentType: then(object)
                case .missing, .found: fail(SwiftError(404))
                }
            }
        }
    }

    /// Sets an item of the object; `nil` takes it away.
    func changeObject(_ name: [UInt8], _ value: [UInt8]?, then: @escaping () -> Void) {
        guard value?.count ?? 0 <= Self.longestItem else { return fail(S3Error(.maxMessageLengthExceeded)) }
        changeObject({ $0.with(name, value) }) { [self] isFound in if isFound { then() } else { fail(SwiftError(404)) }
        }
    }

    /// - Parameters:
    ///   - change: `nil` leaves the object as it is.
    ///   - then: whether it was there and has been changed.
    func changeObject(_ change: @escaping (ObjectHead) -> ObjectHead?, then: @escaping (Bool) -> Void) {
        place { [self] target in
            var isMark = false
            let changed = { [self] (reply: ObjectReply) -> ObjectHead? in
                let object = live(reply)
                isMark = object?.contentType == DeletionMark.contentType
                return isMark ? nil : object.flatMap(change)?.unmodified(since: reply.timestamp)
            }
            ObjectChanges.update(loop, target, change: changed) { [self] outcome in
                switch outcome {
                case .missing: if isMark { fail(S3Error(.methodNotAllowed)) } else { then(false) }
                case .unavailable(let failure): fail(failure)
                case .stored: then(true)
                }
            }
        }
    }
}
