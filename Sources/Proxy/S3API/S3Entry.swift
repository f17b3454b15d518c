import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// Takes requests of the S3 API to their handlers: what is named, who has signed it, which account the bucket is in, what the sender may do.
/// Bound to its event loop.
final class S3Entry {
    private let gateway: Gateway
    private let signers = KnownSigners()

    init(gateway: Gateway) {
        self.gateway = gateway
    }

    /// Whether a request is one of the S3 API by its signature. Those without one are only known by their path, which is none of the Swift API.
    static func isMeant(by head: RequestHead) -> Bool {
        if head.contains(.authorization) {
            return head.withFirst(.authorization) { value in
                value.map { $0.hasPrefixIgnoringCase("AWS ") || $0.hasPrefixIgnoringCase("AWS4-") } ?? false
            }
        }
        return head.withPathAndQuery { target in
            guard let mark = target.firstIndex(of: UInt8(ascii: "?")) else { return false }
            return (mark..<target.count).contains { index in
                guard target[index] == UInt8(ascii: "?") || target[index] == UInt8(ascii: "&") else { return false }
                let rest = UnsafeRawBufferPointer(rebasing: target[(index + 1)...])
                return rest.hasPrefixIgnoringCase("X-Amz-Algorithm=") || rest.hasPrefixIgnoringCase("X-Amz-Signature=")
                    || rest.hasPrefixIgnoringCase("AWSAccessKeyId=")
            }
        }
    }

    /// Whether a path that is none of the Swift API may name a bucket, or all of them.
    static func mayName(_ path: some Collection<UInt8>) -> Bool {
        guard path.first == UInt8(ascii: "/") else { return false }
        let name = path.dropFirst().prefix { $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: "?") }
        return path.count == 1 || S3Address.isBucketName(Array(name))
    }

    /// Whether a request is a form upload to a bucket, which may have the name of one of the store's own pages.
    static func isFormUpload(_ head: RequestHead) -> Bool {
        guard head.method == .post, head.first(.contentType)?.hasPrefixIgnoringCase("multipart/form-data") ?? false
        else { return false }
        let path = head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }
        return mayName(path) && !path.dropFirst().dropLast().contains(UInt8(ascii: "/"))
    }

    /// - Parameter bucket: that the host names; the path is the key then.
    func accept(
        _ received: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange, bucket: [UInt8]? = nil
    ) -> GatewayRequest {
        let transactionID = gateway.transactionID(extra: nil)
        func make(_ handler: GatewayRequest.Type, _ head: RequestHead, _ call: S3Call) -> GatewayRequest {
            handler.init(
                gateway: gateway, loop: loop, head: head, exchange: exchange, transactionID: transactionID,
                endpoint: .info, call: call)
        }
        if ServiceRequest.isMeant(by: received) || bucket == nil && ServiceRequest.isUnsigned(received) {
            let request = make(ServiceRequest.self, received, S3Call())
            request.run()
            return request
        }
        var named: S3Call?
        do throws(S3Error) {
            let known = signers.presignedCall(received, gateway)
            known?.address = try address(received, bucket)
            let call = if let known { known } else { try call(received, bucket) }
            named = call
            // What a browser asks first is not signed, whatever its URL says.
            if known == nil, received.method != .options { try identify(call, received, bucket) }
            let isPresigned = call.signed?.isPresigned ?? false
            if isPresigned, call.signed?.isVersion4 == false, let part = S3Operation.part(call.parameters),
                !S3Signature.version2Covers(part)
            {
                // Whoever has the URL may have added it.
                throw S3Error(.accessDenied, "A URL with ?\(part) needs a signature of version 4")
            }
            let signed = isPresigned ? try received.withPresignedHeaders(call.parameters) : received
            let head = signed.withoutEmptyS3Headers
            // Such as from a variable that was not set: the object would go whatever it is.
            if head.method != .get, head.method != .head, head.first("if-match") != nil, !Preconditions(head).hasTags {
                throw S3Error(.invalidArgument, "If-Match is empty")
            }
            let operation = try S3Operation.find(head, call.address, call.parameters)
            call.headerGroups = try S3Inputs.check(head, call.parameters, of: operation.kind)
            let request = make(operation.handler, head, call)
            request.enter(operation)
            return request
        } catch {
            let request = make(GatewayRequest.self, received, named ?? S3Call())
            request.failWithCORS(error)
            return request
        }
    }

    /// What a request names.
    private func call(_ head: RequestHead, _ bucket: [UInt8]?) throws(S3Error) -> S3Call {
        guard let parameters = try? QueryParameters(head) else {
            throw S3Error(.invalidRequest, "Too many query parameters.")
        }
        return S3Call(address: try address(head, bucket), parameters: parameters)
    }

    private func address(_ head: RequestHead, _ bucket: [UInt8]?) throws(S3Error) -> S3Address {
        let end = UInt8(ascii: "?")
        if let bucket {
            let path = [UInt8(ascii: "/")] + bucket + head.pathAndQuery.prefix { $0 != end }
            return try S3Address(path: path, constraints: gateway.constraints)
        }
        let address = head.withPathAndQuery { target in
            let path = UnsafeRawBufferPointer(rebasing: target[..<(target.firstIndex(of: end) ?? target.count)])
            return Result { () throws(S3Error) in try S3Address(path: path, constraints: gateway.constraints) }
        }
        return try address.get()
    }

    /// - Parameter bucket: whose website it is.
    func acceptSite(
        _ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange, bucket: [UInt8]
    ) -> GatewayRequest {
        let request = S3SiteGet(
            gateway: gateway, loop: loop, head: head, exchange: exchange,
            transactionID: gateway.transactionID(extra: nil),
            endpoint: .info, call: S3Call())
        do throws(S3Error) {
            let path = [UInt8(ascii: "/")] + bucket + head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }
            request.s3.address = try S3Address(path: path, constraints: gateway.constraints)
            request.enterSite(bucket)
        } catch {
            request.fail(error)
        }
        return request
    }

    private func identify(
        _ call: S3Call, _ head: RequestHead, _ bucket: [UInt8]?
    ) throws(S3Error) {
        guard !signers.identify(call, head, gateway) else { return }
        let request = SignableRequest(head)
        guard let signature = try S3Signature(request, bucketOfHost: bucket, now: gateway.now()) else { return }
        let token =
            head.value(of: "x-amz-security-token")
            ?? call.parameters.all(from: "x-amz-security-token").first?.value
        let revision = gateway.users.revision(now: gateway.now())
        try call.identify(by: signature, token: token, gateway)
        signers.remember(call, head, gateway, revision: revision)
    }
}

extension SignableRequest {
    init(_ head: RequestHead) {
        self = Array(head.methodBytes).withUnsafeBytes { method in
            head.withPathAndQuery { SignableRequest(method: method, target: $0) }
        }
        head.forEachField { append(name: $0, value: $1) }
    }
}

extension GatewayRequest {
    /// Finds the account of the bucket, and runs the request if its sender may do what it wants.
    fileprivate func enter(_ operation: S3Operation) {
        let bucket = s3.address.bucket ?? []
        switch operation.entry {
        case .home, .newBucket:
            guard let home = s3.home else { return fail(S3Error(.accessDenied)) }
            if case .home = operation.entry {
                admit(to: .account(home)) { [self] in consultOwnPolicies(operation.action) { enterPipeline(for: .read) }
                }
            } else {
                admit(to: .container(account: home, container: bucket)) { [self] in
                    consultOwnPolicies(operation.action) { enterPipeline(for: .write) }
                }
            }
        case .bucket, .object, .open, .owner: enter(bucket, operation.action, operation.entry)
        }
    }

    /// - Parameter name: what policies call the operation.
    private func enter(_ bucket: [UInt8], _ name: StaticString?, _ entry: S3Operation.Entry) {
        // Most buckets are the sender's own, and known: no closure has to be made for them.
        if let home = s3.home, let facts = knownContainer(account: home, container: bucket) {
            return enter(facts, name, entry)
        }
        locate(bucket) { [self] facts in enter(facts, name, entry) }
    }

    private func enter(_ bucket: ContainerFacts, _ name: StaticString?, _ entry: S3Operation.Entry) {
        guard accepts(bucket) else { return }
        guard bucket.hasVersions, let key = s3.address.key else { return admit(bucket, name, entry) }
        resolve(try? s3.version, of: key, in: bucket) { [self] version in
            s3.nullVersion = version ?? .unversioned
            admit(bucket, name, entry)
        }
    }

    private func admit(_ bucket: ContainerFacts, _ name: StaticString?, _ entry: S3Operation.Entry) {
        let (account, container) = (bucket.head.account, bucket.head.container)
        let place: GatewayEndpoint =
            s3.address.key.map { .object(account: account, container: container, object: $0) }
            ?? .container(account: account, container: container)
        admit(to: place) {
            guard bucket.policy != nil || s3.policies != nil else { return begin(entry, account) }
            consultPolicy(name) { [self] in
                guard name.map({ "\($0)" }) == "PutObject", !s3.parameters.contains("uploadId") else {
                    return begin(entry, account)
                }
                consultPolicyOnRest(of: bucket, key: s3.address.key) { [self] in begin(entry, account) }
            }
        }
    }

    private func begin(_ entry: S3Operation.Entry, _ account: [UInt8]) {
        if let facts, facts.hasVersions, call.replicaOrigin == nil, call.replica == nil,
            let origin = head.value(of: "x-ringfort-origin"), facts.versioning == .kept || ReplicaOrigin.keepsID(origin)
        {
            return acceptReplicaOrigin(origin, in: facts) { [self] in begin(entry, account) }
        }
        switch entry {
        case .bucket(let action), .object(let action): return enterPipeline(for: action)
        case .home, .newBucket, .open, .owner: break
        }
        isOwner = s3.isLetIn || owns(account)
        if case .owner = entry, !isOwner { return fail(S3Error(.accessDenied)) }
        // The handler checks the rights itself, and creates no object that a quota would count.
        RequestThrottle.admit(self) { $0.proceed(after: .quota) }
    }

    /// Finds out which object a website shows, and runs the request if everybody may read that.
    fileprivate func enterSite(_ bucket: [UInt8]) {
        locate(bucket) { [self] facts in
            guard accepts(facts), let key = (self as? S3SiteGet)?.enter(facts) else { return }
            s3.address.key = key
            admit(to: .object(account: facts.head.account, container: bucket, object: key)) { [self] in
                consultPolicy("GetObject") { [self] in enterPipeline(for: .read) }
            }
        }
    }

    /// Goes on with what is known now to be meant, if operators let it.
    private func admit(to place: GatewayEndpoint, then: () -> Void) {
        endpoint = place
        if let refusal = loop.settings?.refusal(of: self) { fail(refusal) } else { then() }
    }

    /// Whether the request may be about this bucket; answers it if not.
    private func accepts(_ bucket: ContainerFacts) -> Bool {
        let expected = head.value(of: "x-amz-expected-bucket-owner")
        guard expected == nil || expected == bucket.head.account else {
            s3.refusedBucket = bucket
            fail(S3Error(.accessDenied))
            return false
        }
        // Who has sent a form is known only with its fields.
        guard self is S3FormPost || paysAsWanted(bucket) else {
            s3.refusedBucket = bucket
            fail(Self.unpaid)
            return false
        }
        facts = bucket
        return true
    }

    /// Finds a bucket; answers the request when there is none.
    private func locate(_ bucket: [UInt8], then: @escaping (ContainerFacts) -> Void) {
        findBucket(bucket) { [self] result in
            switch result {
            case .success(let facts?): then(facts)
            case .success(nil): fail(OperationError(.notFound))
            case .failure(let error): fail(error)
            }
        }
    }

    /// The bucket of a name: the sender's own container first, whoever has the name otherwise.
    func findBucket(_ name: [UInt8], then: @escaping (Result<ContainerFacts?, OperationError>) -> Void) {
        func look(in account: [UInt8], otherwise: @escaping () -> Void) {
            find(account: account, container: name) { [self] result in
                switch result {
                case .success(let facts?): then(.success(facts))
                case .success(nil): otherwise()
                case .failure(let failure):
                    log(failure)
                    then(.failure(OperationError(.unavailable)))
                }
            }
        }
        func search() {
            guard S3Address.isBucketName(name) else { return then(.success(nil)) }
            BucketIndex.find(name, for: self) { result in
                switch result {
                case .failure(let error): then(.failure(error))
                case .success(nil): then(.success(nil))
                case .success(let entry?): look(in: entry.account) { then(.success(nil)) }
                }
            }
        }
        if let home = s3.home { look(in: home, otherwise: search) } else { search() }
    }
}
