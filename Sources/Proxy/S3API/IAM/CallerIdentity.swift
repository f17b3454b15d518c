import Access
import Logging
import S3Protocol
import Synchronization

/// Policies of users that were asked for lately, as read.
final class UserPolicies: Sendable {
    private static let most = 1024
    private let known = Mutex<[[UInt8]: UserPolicy]>([:])

    /// - Throws: `MalformedPolicy`
    func policy(_ document: [UInt8], of user: [UInt8], logger: Logger) throws(S3Error) -> UserPolicy {
        if let policy = known.withLock({ $0[document] }) { return policy }
        let policy = try UserPolicy(stored: document)
        if let problem = policy.problem { Self.report(problem, of: user, to: logger) }
        known.withLock { known in
            if known.count >= Self.most { known.removeAll() }
            known[document] = policy
        }
        return policy
    }

    /// Logs a stored policy that would be refused today.
    static func report(_ problem: String, of principal: [UInt8], to logger: Logger) {
        logger.warning(
            "A stored IAM policy is invalid; replace it",
            metadata: ["principal": "\(String(decoding: principal, as: UTF8.self))", "problem": "\(problem)"])
    }
}

extension S3Call {
    /// Finds out who has made a signature, and what his policies say.
    ///
    /// - Parameter token: of the session whose key it was made with, if it is one's.
    func identify(by signature: S3Signature, token: [UInt8]?, _ api: SwiftAPI) throws(S3Error) {
        let token = token?.isEmpty == true ? nil : token
        let signer: Signer
        do { signer = try api.users.signer(signature.accessKey, token: token, now: api.now()) } catch {
            let refusal: S3Error =
                switch error {
                case .unknownKey:
                    S3Error(.invalidAccessKeyId, details: [S3Error.Detail("AWSAccessKeyId", signature.accessKey)])
                case .invalidToken: S3Error(.invalidToken)
                case .expiredToken: S3Error(.expiredToken)
                }
            authenticationFailure = (refusal.code, nil)
            throw refusal
        }
        do { try signature.verify(secret: signer.secret, keys: api.signingKeys) } catch {
            authenticationFailure = (error.code, signer.identity.user)
            throw error
        }
        identity = signer.identity
        signed = CallSignature(signature, secret: signer.secret)
        self.signer = signer
        guard !signer.policies.isEmpty || signer.session != nil else { return }
        func read(_ document: [UInt8]) throws(S3Error) -> UserPolicy {
            try api.userPolicies.policy(document, of: signer.identity.user, logger: api.logger)
        }
        do {
            let limit = signer.session.flatMap { $0.policy.isEmpty ? nil : $0.policy }
            policies = CallerPolicies(
                try signer.policies.map { policy throws(S3Error) in try read(policy.document) },
                limit: try limit.map { document throws(S3Error) in try read(document) })
        } catch {
            // It may forbid something.
            throw S3Error(.accessDenied, "A policy of the user can't be read: \(error.message)")
        }
    }
}
