import Access
import HTTPServer
import NIOCore
import Proxy
import Ring
import S3Protocol
import StorageWire

/// Object Lock: versions that neither API may delete, until a date or while a legal hold is on.
enum S3ObjectLock {
    /// GetObjectLockConfiguration.
    static func getConfiguration(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        guard var xml = try await permit.readHead().lock?.document else {
            throw S3Error(.objectLockConfigurationNotFoundError)
        }
        return request.response(xml: xml.finish())
    }

    /// PutObjectLockConfiguration. It cannot be undone.
    static func putConfiguration(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let configuration = try await LockConfiguration(S3Document(of: request).xml())
        guard try await Versioning(permit.readHead()) == .kept else {
            throw S3Error(.invalidBucketState, "Versioning must be 'Enabled' on the bucket to apply a Object Lock")
        }
        try await permit.setItem(S3Item.lock, configuration.stored)
        // No later write may miss the default retention.
        if configuration.retention != nil { await permit.waitForCaches() }
        return request.response(.ok)
    }

    /// GetObjectRetention.
    static func getRetention(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        try await requireLock(permit)
        guard let retention = try await permit.readObject().retention else {
            throw S3Error(.noSuchObjectLockConfiguration)
        }
        var xml = XMLWriter("Retention")
        xml.add("Mode", retention.mode.rawValue.utf8)
        xml.add("RetainUntilDate", SwiftTimestamp.s3(seconds: retention.until))
        return request.response(xml: xml.finish())
    }

    /// PutObjectRetention.
    static func putRetention(_ request: ProxyRequest, _ pending: PendingPermit) async throws -> ProxyResponse {
        let document = try await S3Document(of: request).xml()
        let retention = try Retention.parse(document, now: Int64(clamping: request.gateway.now()))
        request.s3.fields = retention?.fields ?? []
        let permit = try await pending.admit(.putRetention, version: request.s3.version)
        try await requireLock(permit)
        let isBypassing = try await bypassesGovernance(permit)
        try await changeLock(permit, addsLock: retention != nil) { object in
            // Checked together with the change, so that the longer of two concurrent retentions stays.
            let now = request.timestamps.trustedSeconds
            guard object.retention?.allows(retention, bypassesGovernance: isBypassing, now: now) ?? true else {
                throw S3Error(.accessDenied, "The object is locked")
            }
            return object.with(S3Item.retention, retention?.stored)
        }
        return request.response(.ok)
    }

    /// GetObjectLegalHold.
    static func getLegalHold(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        try await requireLock(permit)
        guard let hold = try await permit.readObject().item(S3Item.legalHold) else {
            throw S3Error(.noSuchObjectLockConfiguration)
        }
        var xml = XMLWriter("LegalHold")
        xml.add("Status", hold)
        return request.response(xml: xml.finish())
    }

    /// PutObjectLegalHold.
    static func putLegalHold(_ request: ProxyRequest, _ pending: PendingPermit) async throws -> ProxyResponse {
        let document = try await S3Document(of: request).xml()
        guard let document, document.has("LegalHold"), let status = document.child("Status")?.trimmedText,
            status.equals("ON") || status.equals("OFF")
        else { throw S3Error(.malformedXML) }
        request.s3.fields = [MetadataItem(name: Array("x-amz-object-lock-legal-hold".utf8), value: status)]
        let permit = try await pending.admit(.putLegalHold, version: request.s3.version)
        try await requireLock(permit)
        request.audit.note(changes: [ObjectHead.Header(name: S3Item.legalHold, value: status)])
        try await changeLock(permit, addsLock: status.equals("ON")) { $0.with(S3Item.legalHold, status) }
        return request.response(.ok)
    }

    /// Whether the request asks to override a retention in governance mode, and is allowed to.
    static func bypassesGovernance(_ permit: ObjectPermit) async throws -> Bool {
        let header = permit.request.head.value(of: "x-amz-bypass-governance-retention")
        return header?.equalsIgnoringCase("true") == true ? try await permit.allows(.bypassGovernance) : false
    }

    /// A lock binds also in a bucket without object lock, so there too it can be read and changed.
    private static func requireLock(_ permit: ObjectPermit) async throws {
        guard permit.bucket.lock == nil else { return }
        do {
            let object = try await permit.readObject()
            if object.item(S3Item.retention) != nil || object.item(S3Item.legalHold) != nil { return }
        } catch let error as OperationError where error.failure != nil {
            throw error
        } catch {
            // A missing version has no lock.
        }
        throw S3NewObject.lackingLock
    }

    /// Changes a lock, gives a locked large object copies of its segments, and has the change replicated.
    private static func changeLock(
        _ permit: ObjectPermit, addsLock: Bool, _ change: (ObjectHead) throws -> ObjectHead
    ) async throws {
        let changed = try await permit.changeObject { object in
            var object = try change(object)
            // What is locked does not expire.
            object.deleteAt = 0
            return object
        }
        if permit.segmentRetention.isNeeded(for: changed) {
            let outcome = try await permit.segmentRetention.run(storedAs: changed.object)
            if addsLock, outcome != .complete {
                try? await permit.queueForRemotes()
                throw S3Error(
                    .invalidRequest,
                    outcome == .incomplete
                        ? "The object is locked, but lacks a segment. Restore that, and lock the object again."
                        : "The object is locked, but its segments' copies exceed a quota. Raise it, and lock again.")
            }
        }
        try await permit.queueLockForRemotes()
    }
}
