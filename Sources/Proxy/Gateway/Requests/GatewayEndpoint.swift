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
