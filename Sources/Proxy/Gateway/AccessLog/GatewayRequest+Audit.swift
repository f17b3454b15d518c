import Access
import Daemon
import HTTPServer
import NIOCore
import StorageWire

/// The audit log's records of both APIs. Requests that it does not record pass only the checks of `isAudited`.
extension GatewayRequest {
    /// Adds the request's record, if it gets one and has none yet.
    final func audit(status: UInt16) {
        if isAudited(status: status) { gateway.audit?.add(auditRecord(status: status)) }
    }

    /// Whether the request gets a record. It is true at most once.
    final func isAudited(status: UInt16) -> Bool {
        guard !isAuditDecided else { return false }
        isAuditDecided = true
        if status < 400, facts?.auditsObjects != true, case .object = endpoint { return false }
        guard head.method != .options else { return false }
        let isWanted =
            status == 401 || status == 403 || isAboutAuditedObjects || call.changesConfiguration(self)
            || call.isKeyRefused || status >= 400 && call.failedSignIn(of: self, status: status) != nil
        return isWanted && gateway.audit?.isEnabled == true
    }

    /// Sends a successful response once its record is written.
    final func respondAfterAudit(_ status: HTTPStatus, _ headers: ResponseHeaders, body: ByteBuffer?) {
        let record = auditRecord(status: status.rawValue)
        guard record.holdsResponse, let audit = gateway.audit else {
            gateway.audit?.add(record)
            return send(status, headers, body: body)
        }
        let bound = NIOLoopBound(self, eventLoop: loop.eventLoop)
        audit.add(record, mayBlock: false) {
            bound.eventLoop.execute { bound.value.send(status, headers, body: body) }
        }
    }

    /// Records that an audited bucket's object, other than the one in the path, is about to be read or written.
    final func audit(reaching place: ObjectName, to action: Authorization.Action) {
        let path = GatewayEndpoint.object(account: place.account, container: place.container, object: place.object)
        guard let audit = gateway.audit, audit.isEnabled, endpoint != path || !isAboutAuditedObjects else { return }
        var record = auditRecord(status: 200)
        record.name(place.container + [UInt8(ascii: "/")] + place.object, in: place.account)
        record.result = .allowed
        record.status = nil
        record.detail = action == .write ? "write" : "read"
        record.isAboutObject = true
        audit.add(record)
    }

    /// Records what has become of one name in a request that deletes or creates many.
    final func audit(part resource: [UInt8], status: UInt16, isObject: Bool) {
        guard let audit = gateway.audit, audit.isEnabled else { return }
        var record = auditRecord(status: status)
        record.name(resource, in: account)
        record.isAboutObject = isObject
        audit.add(record)
    }

    /// A POST to a bucket may be a form upload, or delete many objects.
    private var isAboutAuditedObjects: Bool {
        guard facts?.auditsObjects == true else { return false }
        if case .object = endpoint { return true }
        return head.method == .post && !call.changesConfiguration(self)
    }

    private func auditRecord(status: UInt16) -> AuditRecord {
        let metrics = call.metrics(of: self, status: status)
        var record = AuditRecord(service: metrics.api, action: metrics.operation, result: .init(status: status))
        record.status = status
        if call.isKeyRefused { record.result = .refused }
        record.method = String(decoding: head.methodBytes, as: UTF8.self)
        record.address = exchange.clientAddress?.ipAddress
        // Clients can add text of their own to the id.
        record.requestID = String(decoding: transactionID.prefix(100), as: UTF8.self)
        record.isAboutObject = isAboutAuditedObjects
        switch endpoint {
        case .object(let account, let container, let object):
            record.name(container + [UInt8(ascii: "/")] + object, in: account)
        case .container(let account, let container): record.name(container, in: account)
        case .account(let account): record.name(account, in: account)
        case .info, .healthcheck, .auth: break
        }
        if status >= 400, let (reason, user) = call.failedSignIn(of: self, status: status) {
            record.result = .refused
            record.detail = reason
            record.user = user.map { String(decoding: $0, as: UTF8.self) }
        } else if let user = call.loggedUser(of: self, status: status) {
            record.isAuthenticated = true
            let name = identity?.user == user ? identity?.userName : nil
            record.user = String(decoding: name ?? user, as: UTF8.self)
            record.userID = name == nil ? nil : String(decoding: user, as: UTF8.self)
            record.principal = call.principal.map { String(decoding: $0, as: UTF8.self) }
        } else if pass != nil {
            record.isAuthenticated = true
            record.principal = "signature"
        }
        call.complete(&record, of: self)
        return record
    }
}

extension AuditRecord {
    /// Sets the resource, and the project that owns its account.
    mutating func name(_ resource: [UInt8], in account: [UInt8]?) {
        let prefix = StorageAccount.resellerPrefix
        self.resource = String(decoding: resource, as: UTF8.self)
        project = account.map {
            String(decoding: $0.dropFirst($0.starts(with: prefix) ? prefix.count : 0), as: UTF8.self)
        }
    }
}
