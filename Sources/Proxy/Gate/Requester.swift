package import Access
package import HTTPServer
package import S3Protocol
package import StorageWire

/// Who has sent a request. Only the gate's own code can make one that is not anonymous.
package struct Requester {
    /// A user whose credentials have been verified.
    final class User {
        let identity: Identity
        /// Set if they have signed with an access key.
        let signer: Signer?
        /// The policies of the signer and of their session; `nil` if there are none.
        let policies: CallerPolicies?
        /// See `PolicyCaller.storeEntry`.
        let storeEntry: (arn: [UInt8], id: [UInt8])?

        init(
            _ identity: Identity, signer: Signer? = nil, policies: CallerPolicies? = nil,
            storeEntry: (arn: [UInt8], id: [UInt8])? = nil
        ) {
            self.storeEntry = storeEntry
            self.identity = identity
            self.signer = signer
            self.policies = policies
        }
    }

    /// A signature that was refused.
    package struct Refusal: Error {
        package let error: S3Error
        /// `nil` if the signature could not even be parsed.
        package let signIn: FailedSignIn?
    }

    let user: User?
    package let signature: RequestSignature?
    /// What a temporary URL, a form or a container sync has been signed for. Then that counts, and no token does.
    package internal(set) var pass: Pass?
    /// The link key or share link of such a signature, even if it has been revoked.
    var linkCredential: CredentialChain?
    /// Whether it is `ringfort cloud recover`. That gets into the buckets that are being recovered, and into no other.
    package private(set) var isRecovery = false

    package static var anonymous: Requester { Requester(nil) }

    init(_ user: User?, signature: RequestSignature? = nil) {
        self.user = user
        self.signature = signature
    }

    package var identity: Identity? { user?.identity }
    package var signer: Signer? { user?.signer }
    var credential: CredentialChain? { linkCredential ?? user?.identity.credential }
    package var policies: CallerPolicies? { user?.policies }

    /// The signer, as policies know them.
    package var principal: PolicyCaller? {
        var caller = signer.map { PolicyCaller($0.identity) }
        caller?.storeEntry = user?.storeEntry
        return caller
    }

    /// The name in events and in buckets' access logs.
    var name: [UInt8]? { principal?.arn ?? user?.identity.user }

    /// The account in which their buckets are created.
    package var home: [UInt8]? {
        guard let user else { return nil }
        return user.identity.ownedAccounts.first
            ?? StorageAccount.name(of: Array(user.identity.user.prefix { $0 != UInt8(ascii: ":") }))
    }

    /// The names by which S3 ACLs know them. What an account is granted its owners have, and not all of its users.
    package var canonicalIDs: [[UInt8]]? { user?.identity.ownedAccounts }

    package func owns(_ account: [UInt8]) -> Bool {
        let question = Authorization.Question(action: .write, target: .object, account: account)
        return Authorization.decideWithoutACLs(question, identity: identity) == .allow(owner: true)
    }

    /// Whether a stored S3 ACL gives them a permission, as far as the bucket lets ACLs count.
    package func isGranted(_ permission: AccessControlList.Permission, by stored: [UInt8]?, in bucket: TableHead?)
        -> Bool
    {
        guard let stored, let bucket else { return false }
        return bucket.counting(AccessControlList(stored: stored)).allows(permission, to: canonicalIDs)
    }

    /// Whether they own an object, or its own ACL gives them a permission.
    func isGranted(_ permission: AccessControlList.Permission, by object: ObjectHead, in bucket: TableHead?) -> Bool {
        canonicalIDs?.contains(object.owner) ?? false
            || isGranted(permission, by: object.item(S3Item.accessControlList), in: bucket)
    }
}

extension Requester {
    /// Verifies a signature, and reads the signer's policies.
    ///
    /// - Parameters:
    ///   - token: of the session that the access key belongs to, if any.
    ///   - acceptsRecovery: whether `BucketRecoveryKeys` and the keys of a site link count.
    package init(
        verifying signature: S3Signature, token: [UInt8]?, from exchange: HTTPExchange, _ gateway: Gateway,
        acceptsRecovery: Bool = false
    ) throws(Refusal) {
        let signer: Signer
        do {
            signer = try gateway.users.signer(
                signature.accessKey, token: token?.isEmpty == true ? nil : token, now: gateway.now())
        } catch {
            let refusal: S3Error =
                switch error {
                case .unknownKey:
                    S3Error(.invalidAccessKeyId, details: [S3Error.Detail("AWSAccessKeyId", signature.accessKey)])
                case .invalidToken: S3Error(.invalidToken)
                case .expiredToken: S3Error(.expiredToken)
                }
            var signIn = FailedSignIn(reason: refusal.code.rawValue, user: nil)
            signIn.accessKey = signature.accessKey
            throw Refusal(error: refusal, signIn: signIn)
        }
        do { try gateway.verify(signature, of: signer, from: exchange) } catch {
            throw Refusal(error: error, signIn: FailedSignIn(reason: error.code.rawValue, signer: signer))
        }
        guard acceptsRecovery || !signer.isRecovery && signer.siteBucket == nil else {
            throw Refusal(error: S3Error(.accessDenied), signIn: FailedSignIn(reason: "AccessDenied", signer: signer))
        }
        let policies: CallerPolicies?
        do { policies = try Self.policies(of: signer, gateway) } catch {
            // It may deny something.
            let message = "A policy of the user can't be read: \(error.message)"
            let signIn = FailedSignIn(reason: "unreadable policy", signer: signer)
            throw Refusal(error: S3Error(.accessDenied, message), signIn: signIn)
        }
        let entry = signer.identity.storeUser.flatMap { name in gateway.users.users(now: gateway.now()) { $0[name] } }
        self.init(
            User(signer.identity, signer: signer, policies: policies, storeEntry: entry.map { ($0.arn, $0.id) }),
            signature: RequestSignature(signature, secret: signer.secret))
        isRecovery = signer.isRecovery
    }

    private static func policies(of signer: Signer, _ gateway: Gateway) throws(S3Error) -> CallerPolicies? {
        guard !signer.policies.isEmpty || !signer.denials.isEmpty || !signer.sessionPolicies.isEmpty else { return nil }
        func read(_ document: [UInt8]) throws(S3Error) -> UserPolicy {
            try gateway.userPolicies.policy(document, of: signer.identity.user, logger: gateway.logger)
        }
        return CallerPolicies(
            try signer.policies.map { policy throws(S3Error) in try read(policy.document) },
            limits: try signer.sessionPolicies.map { document throws(S3Error) in try read(document) },
            denials: try signer.denials.map { policy throws(S3Error) in try read(policy.document) }.filter(
                \.hasDenials),
            claims: signer.session?.claims ?? [:])
    }

    /// Whoever the request's token proves; anonymous without a valid one, since an ACL may still allow the request.
    package init(tokenOf head: RequestHead, _ gateway: Gateway) {
        let now = gateway.now()
        func verify(_ header: KnownHeader) -> Identity?? {
            head.withFirst(header) { bytes in bytes.map { gateway.users.verify($0, now: now) } }
        }
        let own = (verify(.authToken) ?? verify(.storageToken)) ?? nil
        let identity = own ?? Gateway.tokenPair(of: head).flatMap { gateway.users.verify($0.text, now: now) }
        self.init(identity.flatMap { $0.mayMake(head) ? User($0) : nil })
    }
}

extension Identity {
    /// Whether the access rules of a restricted credential allow a request. They never allow one that reaches beyond
    /// its path.
    func mayMake(_ head: RequestHead) -> Bool {
        guard let rules = allowedRequests else { return true }
        let parameters = (try? QueryParameters(head)) ?? QueryParameters()
        let isAboutMore =
            head.method == .copy || head.contains(.copyFrom) || parameters.contains("bulk-delete")
            || parameters.contains("extract-archive") || parameters.contains("multipart-manifest")
        let path = PercentEncoding.decoded(head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") })
        return !isAboutMore && rules.contains { $0.allows("object-store", method: head.methodBytes, path: path) }
    }
}

extension ObjectHead {
    /// Its owner in the S3 API: the account of its writer or of its bucket. The bucket's may do everything anyway.
    package var owner: [UInt8] { item(S3Item.owner) ?? account }
}

/// What a key of an account or a container opens, whoever shows a signature made with it.
package struct Pass: Equatable, Sendable {
    let account: [UInt8]
    /// `nil` for the whole account.
    let container: [UInt8]?

    func opens(_ account: [UInt8], _ container: [UInt8]?) -> Bool {
        account == self.account && (self.container == nil || self.container == container)
    }
}

/// A key that users have stored with their account or a container, to sign with.
package struct SigningKey: Equatable, Sendable {
    package let key: [UInt8]
    let pass: Pass
    /// See `LinkKeySlot`.
    var note: [UInt8]?
}

/// How a request is signed.
package struct RequestSignature {
    /// All of it. Most requests do not need that, and copying it would cost them more than checking it.
    package final class Whole {
        package let signature: S3Signature
        package let secret: [UInt8]

        init(_ signature: S3Signature, secret: [UInt8]) {
            self.signature = signature
            self.secret = secret
        }
    }

    package let payload: PayloadPromise
    package var isPresigned = false
    package var isVersion4 = true
    /// Always set if the chunks of the body are signed too; `nil` after a match in `KnownSigners`.
    package var whole: Whole?
    /// In seconds since 1970, of a presigned URL without `whole`.
    var signingTime: Int64?

    /// In milliseconds.
    package func age(now: Int64) -> Int64? {
        whole?.signature.age(now: now) ?? signingTime.map { max(now - $0, 0) * 1000 }
    }
}

extension RequestSignature {
    init(_ signature: S3Signature, secret: [UInt8]) {
        payload = signature.payload
        isPresigned = signature.isPresigned
        isVersion4 = signature.scope != nil
        whole = Whole(signature, secret: secret)
    }
}

extension SignableRequest {
    package init(_ head: RequestHead) {
        self = Array(head.methodBytes).withUnsafeBytes { method in
            head.withPathAndQuery { SignableRequest(method: method, target: $0) }
        }
        head.forEachField { append(name: $0, value: $1) }
    }
}
