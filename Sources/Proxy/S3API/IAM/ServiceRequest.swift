import Access
import Daemon
import HTTPServer
import NIOCore
import S3Protocol

/// What IAM and STS answer when it is not success.
struct ServiceError: Error {
    var code: String
    var status: UInt16
    var message: String

    init(_ code: String, _ status: UInt16, _ message: String) {
        self.code = code
        self.status = status
        self.message = message
    }

    static let accessDenied = ServiceError("AccessDenied", 403, "You are not authorized to perform this operation.")

    static func invalid(_ message: String) -> ServiceError { ServiceError("ValidationError", 400, message) }

    /// What is wrong with a signature or a policy is called otherwise than in S3.
    init(_ error: S3Error) {
        switch error.code {
        case .invalidAccessKeyId, .invalidToken:
            self.init("InvalidClientTokenId", 403, "The security token included in the request is invalid.")
        case .malformedPolicy: self.init("MalformedPolicyDocument", 400, error.message)
        default: self.init(error.code.rawValue, UInt16(error.status), error.message)
        }
    }

    init(_ failure: UserFile.Failure) {
        let message = "\(failure)"
        switch failure {
        case .noSuchUser, .noSuchAccessKey, .noSuchPolicy, .noSuchVersion: self.init("NoSuchEntity", 404, message)
        case .userExists: self.init("EntityAlreadyExists", 409, "That name is taken.")
        case .tooManyUsers, .tooLarge, .tooManyAccessKeys, .tooManyPolicies, .tooManyGroups, .limit:
            self.init("LimitExceeded", 409, message)
        case .inUse: self.init("DeleteConflict", 409, message)
        case .olderNodes:
            self.init("InvalidInput", 400, "This needs the upgrade to 0.12 to be finished. Ask an operator.")
        case .badName, .badKey, .badPolicy: self.init("ValidationError", 400, message)
        case .notAUserFile, .unknownVersion, .damagedLine, .wrongClusterKey, .cryptography:
            self.init("ServiceFailure", 500, "The users can't be read or written.")
        }
    }
}

/// A request for IAM or STS: a form that says what is to be done, in the account of whoever has signed it.
///
/// Source: AWS Identity and Access Management API Reference, AWS Security Token Service API Reference.
final class ServiceRequest: WholeBodyRequest {
    private(set) var fields = QueryParameters()
    private(set) var action = ""
    private var service = SigningService.iam

    override var longestBody: Int { 64 << 10 }

    /// Whether it is signed for one of them. Their clients send all requests to the root.
    static func isMeant(by head: RequestHead) -> Bool {
        guard head.method == .post, head.withPathAndQuery({ $0.equals("/") }) else { return false }
        return head.withFirst(.authorization) { value in
            let text = value.map { String(decoding: $0, as: UTF8.self) } ?? ""
            return text.contains("/iam/aws4_request") || text.contains("/sts/aws4_request")
        }
    }

    /// Whether it is a request for STS without a signature: a form, or the same fields in the query.
    static func isUnsigned(_ head: RequestHead) -> Bool {
        guard head.method == .post, !head.contains(.authorization) else { return false }
        if head.withPathAndQuery({ $0.equals("/") }) {
            return head.first(.contentType)?.hasPrefixIgnoringCase("application/x-www-form-urlencoded") ?? false
        }
        guard head.pathAndQuery.starts(with: "/?".utf8), let query = try? QueryParameters(head) else { return false }
        return query.value(of: "Action")?.elementsEqual(webIdentityAction.utf8) ?? false
    }

    override func run() { readBody() }

    override func received(_ body: ByteBuffer) {
        do throws(ServiceError) {
            let text = Array(body.readableBytesView)
            guard head.contains(.authorization) else { return try performUnsigned(text) }
            do throws(S3Error) {
                let signature = try S3Signature(SignableRequest(head), body: text, now: gateway.now())
                try s3.identify(by: signature, token: head.value(of: "x-amz-security-token"), gateway)
                service = signature.scope?.service ?? .iam
            } catch { throw ServiceError(error) }
            identity = s3.identity
            guard let fields = try? QueryParameters(parsing: text) else { throw .invalid("Too many parameters.") }
            self.fields = fields
            action = self["Action"]
            if service == .sts { try performForSession() } else { try performForIAM() }
        } catch {
            fail(error)
        }
    }

    private func performUnsigned(_ body: [UInt8]) throws(ServiceError) {
        service = .sts
        let query = Array(head.pathAndQuery.dropFirst("/?".count))
        let form = query.isEmpty || body.isEmpty ? query + body : query + [UInt8(ascii: "&")] + body
        guard let fields = try? QueryParameters(parsing: form) else { throw .invalid("Too many parameters.") }
        self.fields = fields
        action = self["Action"]
        guard action == Self.webIdentityAction else {
            throw ServiceError("MissingAuthenticationToken", 403, "The request must be signed.")
        }
        try assumeRoleWithWebIdentity()
    }

    // MARK: What it says

    /// A field as text; empty where there is none.
    subscript(_ name: StaticString) -> String {
        fields.value(of: name).map { String(decoding: $0, as: UTF8.self) } ?? ""
    }

    func optional(_ name: StaticString) -> [UInt8]? { fields.value(of: name).map { Array($0) } }

    /// For fields that would have no effect here: who sends one counts on it.
    func refuse(_ names: StaticString...) throws(ServiceError) {
        for name in names where fields.value(of: name) != nil { throw .invalid("\(name) is not supported here.") }
    }

    func required(_ name: StaticString) throws(ServiceError) -> [UInt8] {
        guard let value = fields.value(of: name), !value.isEmpty else {
            throw .invalid("The request must contain the parameter \(name).")
        }
        return Array(value)
    }

    func number(_ name: StaticString, in range: ClosedRange<UInt64>) throws(ServiceError) -> UInt64? {
        guard let text = fields.value(of: name) else { return nil }
        guard let number = text.decimal, range ~= number else {
            throw .invalid("\(name) must be between \(range.lowerBound) and \(range.upperBound).")
        }
        return number
    }

    var unknownAction: ServiceError {
        ServiceError("InvalidAction", 400, "There is no operation \(action) here.")
    }

    // MARK: Who asks

    var signer: Signer {
        get throws(ServiceError) {
            guard let signer = s3.signer else { throw .accessDenied }
            return signer
        }
    }

    /// The account of whoever asks, without `AUTH_`, and his name there.
    ///
    /// A user of the identity service acts in the account of their key's project, and has no name in it.
    var place: (account: [UInt8], name: [UInt8]) {
        if let project = identity?.accountOfGroups {
            return (Array(project.dropFirst(StorageAccount.resellerPrefix.count)), [])
        }
        let user = identity?.user ?? []
        let account = Array(user.prefix { $0 != UInt8(ascii: ":") })
        return (account, Array(user.dropFirst(account.count + 1)))
    }

    /// The request, as policies are asked about it.
    func question(on resource: [UInt8], by caller: PolicyCaller?) -> PolicyQuestion {
        PolicyQuestion(action: (service == .sts ? "sts:" : "iam:") + action, arn: resource, caller: caller) {
            [self] key in
            switch key {
            case "sts:externalid": optional("ExternalId").map { [$0] }
            case "sts:rolesessionname": optional("RoleSessionName").map { [$0] }
            default: conditionValues(key, caller, nil)
            }
        }
    }

    /// Refuses what the sender may not do: he owns the account, or a policy allows it.
    func allow(on resource: [UInt8]) throws(ServiceError) {
        switch s3.policies?.judge(question(on: resource, by: s3.caller)) ?? .silent {
        case .allowed: return
        case .denied: throw .accessDenied
        case .silent:
            guard owns(StorageAccount.name(of: place.account)) else { throw .accessDenied }
        }
    }

    // MARK: Answers

    private var namespace: StaticString {
        service == .sts ? "https://sts.amazonaws.com/doc/2011-06-15/" : "https://iam.amazonaws.com/doc/2010-05-08/"
    }

    func answer(_ write: (inout XMLWriter) -> Void = { _ in }) {
        var xml = XMLWriter(root: action + "Response", namespace: namespace)
        xml.add(named: action + "Result", write)
        xml.add("ResponseMetadata") { $0.add("RequestId", transactionID) }
        var headers = headers()
        headers.append("Content-Type", "text/xml")
        respond(.ok, headers, body: xml.finish())
    }

    func fail(_ error: ServiceError) {
        var xml = XMLWriter(root: "ErrorResponse", namespace: namespace)
        xml.add("Error") { xml in
            xml.add("Type", error.status < 500 ? "Sender" : "Receiver")
            xml.add("Code", error.code.utf8)
            xml.add("Message", error.message.utf8)
        }
        xml.add("RequestId", transactionID)
        var headers = headers()
        headers.append("Content-Type", "text/xml")
        respond(HTTPStatus(rawValue: error.status), headers, body: xml.finish())
    }

    /// Checks the principals of a trust policy, and goes on if all of them exist.
    func check(_ trust: TrustPolicy, then: @escaping () -> Void) {
        check(principals: trust.named) { [self] error in
            if let error { fail(ServiceError(error)) } else { then() }
        }
    }

    /// Changes the users, away from the event loop, and answers.
    func edit<Outcome: Sendable>(
        _ change: @escaping @Sendable (inout UserFile) throws(UserFile.Failure) -> Outcome,
        _ write: @escaping (inout XMLWriter, Outcome) -> Void = { _, _ in }
    ) {
        let bound = NIOLoopBound((request: self, write: write), eventLoop: loop.eventLoop)
        // Disabling a key adds a few bytes, and must work in a project that has no room.
        let project = s3.signer?.isOfProject == true && action != "UpdateAccessKey" ? place.account : nil
        let keepsFormat = gateway.hasOlderNodes()
        loop.workers.submit { [users = gateway.users] activity in
            guard case .active = activity else { return }
            func limited(_ file: inout UserFile) throws(UserFile.Failure) -> Outcome {
                guard let project else { return try change(&file) }
                return try file.withinShare(of: project, change)
            }
            func compatible(_ file: inout UserFile) throws(UserFile.Failure) -> Outcome {
                keepsFormat ? try file.keepingFormat(limited) : try limited(&file)
            }
            let result: Result<Outcome, UserStore.Failure>
            do throws(UserStore.Failure) { result = .success(try users.edit(compatible)) } catch {
                result = .failure(error)
            }
            bound.eventLoop.execute {
                let (request, write) = bound.value
                switch result {
                case .success(let outcome): request.answer { write(&$0, outcome) }
                case .failure(.content(let failure)): request.fail(ServiceError(failure))
                case .failure(.system):
                    request.fail(ServiceError("ServiceFailure", 500, "The users can't be written."))
                }
            }
        }
    }
}
