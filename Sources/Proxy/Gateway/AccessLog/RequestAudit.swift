import Access
import Daemon
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// The audit log's records of one request. A request that it does not record passes only `takeDecision`.
package struct RequestAudit {
    let request: ProxyRequest

    init(_ request: ProxyRequest) {
        self.request = request
    }

    var sink: (any AuditSink)? { request.gateway.audit.flatMap { $0.isEnabled ? $0 : nil } }

    /// Adds the request's record, if it gets one and has none yet.
    func record(status: UInt16) {
        if takeDecision(status: status) { sink?.add(makeRecord(status: status)) }
    }

    /// Whether the request gets a record. It is true at most once.
    func takeDecision(status: UInt16) -> Bool {
        guard !request.isAuditDecided else { return false }
        request.isAuditDecided = true
        if status < 400, request.bucket?.auditsObjects != true, !isByAdministrator, case .object = request.endpoint {
            return false
        }
        guard request.head.method != .options else { return false }
        let isWanted =
            status == 401 || status == 403 || isAboutAuditedObjects || request.call.changesConfiguration(request)
            || isAdministratorVisiting(request.endpoint.account)
            || status >= 400
                && (request.refusedKey != nil || request.call.failedSignIn(of: request, status: status) != nil)
        return isWanted && sink != nil
    }

    /// Adds the record of a success, and waits until it is written if the response has to.
    func recordBeforeResponse(status: UInt16) async {
        let record = makeRecord(status: status)
        guard let sink = request.gateway.audit else { return }
        guard record.holdsResponse else { return sink.add(record) }
        _ = await request.waitForOtherThread { then in sink.add(record, mayBlock: false) { then(true) } } as Bool
    }

    /// Records that an audited bucket's object, other than the one in the path, is about to be read or written.
    func record(accessTo name: ObjectName, isWrite: Bool) {
        let path = GatewayEndpoint.object(account: name.account, container: name.container, object: name.object)
        guard let sink, request.endpoint != path || !isAboutAuditedObjects else { return }
        var record = makeRecord(status: 200)
        record.name(name.container + [UInt8(ascii: "/")] + name.object, in: name.account)
        record.result = .allowed
        record.status = nil
        record.detail = isWrite ? "write" : "read"
        record.isAboutObject = true
        sink.add(record)
    }

    /// Records that the request's unknown key id has become a key. That lasts even if the request fails.
    func record(creationOf key: AuditTarget) {
        guard let sink else { return }
        var record = makeRecord(status: 200)
        record.action = "CreateKey"
        record.status = nil
        record.created = key.id
        record.targets = [key]
        record.isAboutObject = false
        sink.add(record)
    }

    /// Records what has become of one name in a request that deletes or creates many.
    package func record(part resource: [UInt8], status: UInt16, isObject: Bool) {
        guard let sink else { return }
        var record = makeRecord(status: status)
        record.name(resource, in: request.endpoint.account)
        record.isAboutObject = isObject
        // It may be one of many that were refused for the budget.
        record.wasAdmitted = false
        sink.add(record)
    }

    private var isByAdministrator: Bool {
        guard let user = request.requester.user else { return false }
        return user.identity.isResellerAdmin || user.identity.isVisiting
    }

    /// Whether an administrator is in somebody else's account. Everything that they do there is recorded.
    func isAdministratorVisiting(_ account: [UInt8]?) -> Bool {
        guard isByAdministrator, let account, let identity = request.identity else { return false }
        return identity.isVisiting || account != identity.accountOfGroups ?? request.requester.home
    }

    /// A POST to a bucket may be a form upload, or delete many objects.
    var isAboutAuditedObjects: Bool {
        guard request.bucket?.auditsObjects == true || isAdministratorVisiting(request.endpoint.account) else {
            return false
        }
        if case .object = request.endpoint { return true }
        return request.head.method == .post && !request.call.changesConfiguration(request)
    }

    fileprivate func makeRecord(status: UInt16) -> AuditRecord {
        func text(_ bytes: some Collection<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }
        let (call, requester) = (request.call, request.requester)
        let metrics = call.metrics(of: request, status: status)
        var record = AuditRecord(service: metrics.api, action: metrics.operation, result: .init(status: status))
        record.status = status
        if status >= 400, let key = request.refusedKey {
            record.result = .refused
            record.targets = [key]
        }
        record.method = text(request.head.methodBytes)
        record.address = request.exchange.clientAddress?.ipAddress
        // Clients can add text of their own to the id.
        record.requestID = text(request.transactionID.prefix(100))
        record.isAboutObject = isAboutAuditedObjects
        record.changes = request.auditedChanges
        record.operatorToken = request.head.string(AuditOperator.header)
        record.sender = payer
        record.wasAdmitted = request.isAuditAdmitted
        let view = request.bucket.flatMap { bucket in bucket.view.map { SnapshotName.join(bucket.head.container, $0) } }
        switch request.endpoint {
        case .object(let account, let container, let object):
            record.name((view ?? container) + [UInt8(ascii: "/")] + object, in: account)
        case .container(let account, let container): record.name(view ?? container, in: account)
        case .account(let account): record.name(account, in: account)
        case .info, .healthcheck, .auth: break
        }
        if status >= 400, let failure = call.failedSignIn(of: request, status: status) {
            record.result = .refused
            record.detail = failure.reason
            let name = failure.signer?.identity.userName
            record.user = (name ?? failure.user).map(text)
            record.userID = name == nil ? nil : failure.user.map(text)
        } else if let user = call.loggedUser(of: request, status: status) {
            record.isAuthenticated = true
            let name = requester.identity?.user == user ? requester.identity?.userName : nil
            record.user = text(name ?? user)
            record.userID = name == nil ? nil : text(user)
            record.principal = requester.principal.map { text($0.identityARN ?? $0.arn) }
        } else if requester.pass != nil {
            record.isAuthenticated = true
            record.principal = "signature"
        }
        call.complete(&record, of: request)
        if isByAdministrator, record.project != sender?.project { record.userProject = sender?.project }
        request.nameCredential(in: &record, status: status)
        return record
    }
}

extension ProxyRequest: AuditedActor {
    func waitForAuditBudget() async throws(OperationError) {
        do { try await audit.waitForBudget(isAboutObject: true) } catch { throw OperationError(wrapping: error) }
    }

    func describeForAudit() -> AuditRecord {
        var record = audit.makeRecord(status: 200)
        record.status = nil
        return record
    }
}
