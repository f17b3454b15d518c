import Access
import HTTPServer
import NIOCore
import Ring
import S3Protocol
import StorageWire

/// Object lock: versions that may not be deleted, by either API, until a time or for as long as somebody says so.
extension ObjectHead {
    /// The same object without an end: what is locked does not expire.
    fileprivate var lasting: ObjectHead {
        var object = self
        object.deleteAt = 0
        return object
    }

    func addLock(to headers: inout ResponseHeaders) {
        for field in retention?.fields ?? [] { headers.append(field) }
        if let hold = item(S3Item.legalHold) { headers.append("x-amz-object-lock-legal-hold", bytes: hold) }
    }
}

extension Retention {
    /// As headers say it.
    var fields: [MetadataItem] {
        [
            MetadataItem(name: Array("x-amz-object-lock-mode".utf8), value: Array(mode.rawValue.utf8)),
            MetadataItem(
                name: Array("x-amz-object-lock-retain-until-date".utf8), value: SwiftTimestamp.s3(seconds: until)),
        ]
    }
}

extension GatewayRequest {
    /// Seconds since 1970.
    var seconds: Int64 { Int64(clamping: gateway.now()) }

    /// The locks that a new object is to have, by the headers of the request or the fields of a form.
    func locks(_ fields: some HeaderFields) throws(S3Error) -> [MetadataItem] {
        let retention = try Retention(
            mode: fields.value(of: "x-amz-object-lock-mode"),
            until: fields.value(of: "x-amz-object-lock-retain-until-date"), now: seconds)
        let hold = fields.value(of: "x-amz-object-lock-legal-hold")
        guard retention != nil || hold != nil else { return [] }
        guard let facts, facts.head.lock != nil else { throw Self.lackingLock }
        // Who may only write can't keep others from deleting what he has written.
        let rights = (retention == nil ? [] : ["PutObjectRetention"]) + (hold == nil ? [] : ["PutObjectLegalHold"])
        guard s3.alsoAllowed.isSuperset(of: rights) || owns(facts.head.account) else {
            throw S3Error(.accessDenied)
        }
        guard hold.map({ $0.equals("ON") || $0.equals("OFF") }) ?? true else {
            throw S3Error(.invalidArgument, "Legal Hold must be either of 'ON' or 'OFF'")
        }
        var items: [MetadataItem] = []
        if let retention { items.append(MetadataItem(name: S3Item.retention, value: retention.stored)) }
        if let hold { items.append(MetadataItem(name: S3Item.legalHold, value: hold)) }
        return items
    }

    static let lackingLock = S3Error(.invalidRequest, "Bucket is missing Object Lock Configuration")
}

extension ObjectRequest {
    /// `changeObject`, after which a large object that is locked has copies of its segments.
    fileprivate func changeLock(_ change: @escaping (ObjectHead) -> ObjectHead?, addsLock: Bool, then: @escaping (Bool) -> Void) {
        guard let key = target() else { return }
        var changed: ObjectHead?
        changeObject { object in
            changed = change(object)
            return changed
        } then: { [self] isFound in
            guard isFound, let changed, SegmentRetention.isNeeded(for: changed, loop) else { return then(isFound) }
            SegmentRetention.run(loop, key, storedAs: changed.object) { [self] result in
                switch result {
                case .failure(let failure): fail(failure)
                case .success(let outcome) where addsLock && outcome != .complete:
                    let message =
                        outcome == .incomplete
                        ? "The object is locked, but lacks a segment. Restore that, and lock the object again."
                        : "The object is locked, but its segments' copies exceed a quota. Raise it, and lock again."
                    key.queueForRemotes(loop) { [self] _ in fail(S3Error(.invalidRequest, message)) }
                case .success: then(true)
                }
            }
        }
    }

    /// Has a changed retention or legal hold replicated, and responds.
    fileprivate func finishLockChange() {
        guard var target = target() else { return }
        target.reserveAccess = .limited
        target.queueForRemotes(loop) { [self] failure in
            if let failure { fail(failure) } else { respond(.ok, headers()) }
        }
    }
}

/// GetObjectLockConfiguration.
final class S3LockGet: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        readBucket { [self] bucket in
            guard var xml = bucket.lock?.document else { return fail(S3Error(.objectLockConfigurationNotFoundError)) }
            respond(xml.finish())
        }
    }
}

/// PutObjectLockConfiguration: for a bucket that keeps versions. It can't be taken back.
final class S3LockPut: S3DocumentRequest {
    override func received(_ document: XMLElement?) throws(S3Error) {
        let configuration = try LockConfiguration(document)
        readBucket { [self] bucket in
            guard Versioning(bucket) == .kept else {
                return fail(
                    S3Error(.invalidBucketState, "Versioning must be 'Enabled' on the bucket to apply a Object Lock"))
            }
            change(S3Item.lock, configuration.stored) { [self] in
                // No later write may miss the default retention.
                guard configuration.retention != nil else { return respond(.ok, headers()) }
                loop.afterCachesExpire { [self] in respond(.ok, headers()) }
            }
        }
    }
}

/// GetObjectRetention.
final class S3RetentionGet: ObjectRequest {
    override func run() {
        guard facts?.head.lock != nil else { return fail(Self.lackingLock) }
        readObject { [self] object in
            guard let retention = object.retention else { return fail(S3Error(.noSuchObjectLockConfiguration)) }
            var xml = XMLWriter("Retention")
            xml.add("Mode", retention.mode.rawValue.utf8)
            xml.add("RetainUntilDate", SwiftTimestamp.s3(seconds: retention.until))
            respond(xml.finish())
        }
    }
}

/// PutObjectRetention.
final class S3RetentionPut: S3DocumentRequest {
    private var isRefused = false

    override func received(_ document: XMLElement?) throws(S3Error) {
        guard let facts, facts.head.lock != nil else { throw Self.lackingLock }
        let retention = try Retention.parse(document, now: seconds)
        s3.fields = retention?.fields ?? []
        consultPolicyAsOwner("PutObjectRetention") { [self] in
            askToBypassGovernance(facts, key: s3.address.key) { [self] in set(retention, isBypassing: $0) }
        }
    }

    private func set(_ retention: Retention?, isBypassing: Bool) {
        // Looked at together with the change: of two at once the longer one counts.
        let change = { [self] (object: ObjectHead) -> ObjectHead? in
            let now = loop.timestamps.trustedSeconds
            isRefused = !(object.retention?.allows(retention, bypassesGovernance: isBypassing, now: now) ?? true)
            return isRefused ? nil : object.with(S3Item.retention, retention?.stored).lasting
        }
        changeLock(change, addsLock: retention != nil) { [self] isFound in
            if isFound { return finishLockChange() }
            fail(isRefused ? S3Error(.accessDenied, "The object is locked") : S3Error(.noSuchKey))
        }
    }
}

/// GetObjectLegalHold.
final class S3LegalHoldGet: ObjectRequest {
    override func run() {
        guard facts?.head.lock != nil else { return fail(Self.lackingLock) }
        readObject { [self] object in
            guard let hold = object.item(S3Item.legalHold) else {
                return fail(S3Error(.noSuchObjectLockConfiguration))
            }
            var xml = XMLWriter("LegalHold")
            xml.add("Status", hold)
            respond(xml.finish())
        }
    }
}

/// PutObjectLegalHold.
final class S3LegalHoldPut: S3DocumentRequest {
    override func received(_ document: XMLElement?) throws(S3Error) {
        guard facts?.head.lock != nil else { throw Self.lackingLock }
        let status = document?.child("Status")?.trimmedText ?? []
        guard let document, document.has("LegalHold"), status.equals("ON") || status.equals("OFF") else {
            throw S3Error(.malformedXML)
        }
        s3.fields = [MetadataItem(name: Array("x-amz-object-lock-legal-hold".utf8), value: status)]
        consultPolicyAsOwner("PutObjectLegalHold") { [self] in
            changeLock({ $0.with(S3Item.legalHold, status).lasting }, addsLock: status.equals("ON")) { [self] isFound in
                if isFound { finishLockChange() } else { fail(OperationError(.notFound)) }
            }
        }
    }
}
