/// What a request target names.
///
/// Names are decoded exactly once and never normalised: `a/b`, `a//b`, `a/b/` and `./b` are four objects.
package enum GatewayEndpoint: Equatable, Sendable {
    /// `/info`
    case info
    /// `/healthcheck`
    case healthcheck
    /// `/auth/v1.0` and its spellings: v1 authentication.
    case auth
    case account([UInt8])
    case container(account: [UInt8], container: [UInt8])
    case object(account: [UInt8], container: [UInt8], object: [UInt8])
}

extension GatewayEndpoint {
    package var account: [UInt8]? {
        switch self {
        case .info, .healthcheck, .auth: nil
        case .account(let account), .container(let account, _), .object(let account, _, _): account
        }
    }

    package var container: [UInt8]? {
        switch self {
        case .info, .healthcheck, .auth, .account: nil
        case .container(_, let container), .object(_, let container, _): container
        }
    }

    package var object: [UInt8]? {
        if case .object(_, _, let object) = self { object } else { nil }
    }
}
