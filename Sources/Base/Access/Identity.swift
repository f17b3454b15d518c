/// Who is asking: what a verified token or signature says about the caller.
///
/// Names are UTF-8 bytes and compared as bytes. Two sources fill it: the v1 users file, and Keystone.
package struct Identity: Sendable, Hashable {
    /// A project and a user in it, for the `project:user` form of container ACLs. Keystone's first entry has the ids;
    /// any others use the name of the project, of the user, or of both.
    package struct Membership: Sendable, Hashable {
        package var project: [UInt8]
        package var user: [UInt8]

        package init(project: [UInt8], user: [UInt8]) {
            self.project = project
            self.user = user
        }
    }

    /// The caller's unique name, `account:user` for v1 users; for logs and for ownership of S3 objects.
    package var user: [UInt8]
    /// Of a user of the identity service, whose `user` is an id: the name that policies' conditions compare.
    package var userName: [UInt8]?
    /// Of such a user: all ways in which a policy can name them or one of their groups.
    package var principals: Set<IdentityPrincipal> = []
    /// Storage accounts (`AUTH_...`) that the caller owns.
    package var ownedAccounts: [[UInt8]]
    /// What an ACL may name: account, `account:user`, further groups, Keystone roles.
    package var groups: [[UInt8]]
    /// The only storage account whose ACLs mean him by `groups`: roles are those of one project. `nil`: all do.
    package var accountOfGroups: [UInt8]?
    /// The id of the domain that has the project of `accountOfGroups`.
    package var projectDomain: [UInt8]?
    /// The pairs that `project:user`, `project:*` and `*:user` are compared with.
    package var memberships: [Membership]
    /// May act on every account of the cluster.
    package var isResellerAdmin: Bool
    /// May be the second party (`X-Service-Token`) of a composite request.
    package var isService: Bool
    /// Set for the token of a user who has IAM policies, so that other requests need not look for any.
    package var hasPolicies = false
    /// Set for an administrator whom the dashboard makes an owner of somebody else's account.
    package var isVisiting = false
    /// The only requests that he may make, whatever his rights are; `nil`: all.
    package var allowedRequests: [RequestRule]?
    /// The token or key that has proved it.
    package var credential: CredentialChain?

    package init(
        user: [UInt8], ownedAccounts: [[UInt8]], groups: [[UInt8]], memberships: [Membership],
        isResellerAdmin: Bool, isService: Bool, allowedRequests: [RequestRule]? = nil
    ) {
        self.user = user
        self.ownedAccounts = ownedAccounts
        self.groups = groups
        self.memberships = memberships
        self.isResellerAdmin = isResellerAdmin
        self.isService = isService
        self.allowedRequests = allowedRequests
    }
}

/// Turns the bytes of `X-Auth-Token` into an identity. Implementations are called on event loops and must not block.
package protocol TokenVerifier: Sendable {
    /// The owner of `token`, or nil when the token is unknown, forged, expired or withdrawn.
    /// - Parameter now: seconds since the epoch.
    func verify(_ token: UnsafeRawBufferPointer, now: UInt64) -> Identity?
}

/// An identity service that runs beside the store.
package protocol IdentityProvider: TokenVerifier {
    /// Another number after each change: until then everything stays true that was asked.
    var revision: UInt64 { get }

    /// Who signs requests of the S3 API with an access key, and with which secret.
    func signer(_ accessKey: [UInt8], now: UInt64) -> (identity: Identity, secret: [UInt8])?

    /// When a token ends that was just verified, in seconds since 1970.
    func expiry(of token: [UInt8]) -> UInt64

    /// Whether the container ACLs of a storage account may refer to projects and users by name. Names are unique only
    /// within a domain, so they count only in accounts of the default domain and in accounts that are no project's.
    func acceptsNames(in account: [UInt8], now: UInt64) -> Bool

    /// Whether a user or group exists, or a project exists and is enabled.
    func has(_ principal: IdentityPrincipal, now: UInt64) -> Bool
}

extension TokenVerifier {
    /// `verify(_:now:)` for bytes that are not in raw memory yet.
    package func verify(_ token: some Collection<UInt8>, now: UInt64) -> Identity? {
        let verified = token.withContiguousStorageIfAvailable { verify(UnsafeRawBufferPointer($0), now: now) }
        return verified ?? Array(token).withUnsafeBytes { verify($0, now: now) }
    }
}
