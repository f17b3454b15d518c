import Access
import Proxy
import S3Protocol

/// An error response of IAM or STS.
struct IAMError: Error {
    let code: String
    let status: UInt16
    let message: String

    init(_ code: String, _ status: UInt16, _ message: String) {
        self.code = code
        self.status = status
        self.message = message
    }

    static let accessDenied = denied("You are not authorized to perform this operation.")

    /// Amazon's clients retry it.
    private static let throttled = IAMError("Throttling", 400, "Rate exceeded")

    static func denied(_ message: String) -> IAMError { IAMError("AccessDenied", 403, message) }
    static func invalid(_ message: String) -> IAMError { IAMError("ValidationError", 400, message) }
    static func invalidInput(_ message: String) -> IAMError { IAMError("InvalidInput", 400, message) }
    static func limit(_ message: String) -> IAMError { IAMError("LimitExceeded", 409, message) }
    static func missing(_ message: String) -> IAMError { IAMError("NoSuchEntity", 404, message) }
    static func missing(_ kind: PrincipalKind) -> IAMError { missing("There is no such \(kind.rawValue).") }

    /// `nil` unless the error is about the form, a signature, a policy, a rate limit or the user file.
    init?(translating error: any Error) {
        switch error {
        case let error as IAMError: self = error
        case let error as S3Error: self.init(error)
        case let failure as UserFile.Failure: self.init(failure)
        case UserStore.Failure.content(let failure): self.init(failure)
        case is UserStore.Failure: self.init("ServiceFailure", 500, "The users can't be written.")
        case let error as OperationError where error.kind == .rateLimited: self = .throttled
        case UserChangeQueue.Refusal.full: self = .throttled
        case UserChangeQueue.Refusal.closed: self.init("ServiceUnavailable", 503, "The node cannot change users now.")
        default: return nil
        }
    }

    /// Problems with a signature or a policy have other codes than in S3.
    private init(_ error: S3Error) {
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
        case .badName, .badKey, .badPolicy: self.init("ValidationError", 400, message)
        case .notAUserFile, .unknownVersion, .damagedLine, .wrongClusterKey, .cryptography:
            self.init("ServiceFailure", 500, "The users can't be read or written.")
        }
    }
}
