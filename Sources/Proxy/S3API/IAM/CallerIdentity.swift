import Access
import Logging
import S3Protocol

extension S3Call {
    /// Finds out who has made a signature, and what his policies say.
    ///
    /// - Parameter token: of the session whose key it was made with, if it is one's.
    func identify(by signature: S3Signature, token: [UInt8]?, _ gateway: Gateway) throws(S3Error) {
        let token = token?.isEmpty == true ? nil : token
        let signer: Signer
        do { signer = try gateway.users.signer(signature.accessKey, token: token, now: gateway.now()) } catch {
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
        do { try signature.verify(secret: signer.secret, keys: gateway.signingKeys) } catch {
            authenticationFailure = (error.code, signer.identity.user)
            throw error
        }
        identity = signer.identity
        signed = CallSignature(signature, secret: signer.secret)
        self.signer = signer
        guard !signer.policies.isEmpty || signer.session != nil else { return }
        func read(_ document: [UInt8]) throws(S3Error) -> UserPolicy {
            try gateway.userPolicies.policy(document, of: signer.identity.user, logger: gateway.logger)
        }
        do {
            policies = CallerPolicies(
                try signer.policies.map { policy throws(S3Error) in try read(policy.document) },
                limits: try signer.sessionPolicies.map { document throws(S3Error) in try read(document) },
                claims: signer.session?.claims ?? [:])
        } catch {
            // It may forbid something.
            throw S3Error(.accessDenied, "A policy of the user can't be read: \(error.message)")
        }
    }
}
