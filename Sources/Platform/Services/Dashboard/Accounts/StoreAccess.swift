package import Access
package import JSON

/// What the dashboard asks the store directly, because its APIs have no route for it. Accounts are without `AUTH_`.
package struct StoreAccess: Sendable {
    package typealias User = (name: String, account: String, keys: AccountKeys, signer: Signer)
    package typealias LinkKeys = (accessKey: [UInt8], secret: [UInt8], sessionToken: String?)
    /// The `temp_url_maker` of a share link, and the key that signs it.
    package typealias Share = (maker: String, key: [UInt8])

    /// Of the S3 and Swift APIs.
    let port: Int?
    /// Who has a token of the store, or of `beginKeySession`; `nil` if it is no longer valid.
    let user: @Sendable (_ token: String) -> User?
    /// The accounts that have users. Throws unless the token is an administrator's.
    let accounts: @Sendable (_ token: String) throws -> [String]
    /// An owner's rights in an account. Throws unless the token is an administrator's, or the account is its `ownAccount`.
    let grant: @Sendable (_ token: String, _ account: String) throws -> AccountKeys
    /// Ends a token of the store.
    let signOut: @Sendable (_ token: String) throws -> Void
    /// Begins a share link in an account with `AUTH_`.
    let share: @Sendable (_ token: String, _ account: String, _ linkKey: [UInt8], _ expiry: Int) throws -> Share

    /// The account of the store's user who has this token of the identity service, if they own it.
    package var ownAccount: @Sendable (_ token: String) throws -> String? = { _ in nil }
    /// Whether `minio server` runs the store.
    package var isMinIO: @Sendable () -> Bool = { false }
    /// The access key of this name, if it may sign in.
    package var key: @Sendable (_ name: String) -> Signer? = { _ in nil }
    /// The token of a session that has just the rights of such a key.
    package var beginKeySession: @Sendable (Signer) throws -> String = { _ in "" }
    /// What signs a presigned URL in such a key's place, for so many seconds.
    package var linkKeys: @Sendable (Signer, _ seconds: Int) throws -> LinkKeys = { key, _ in
        (key.accessKey, key.secret, nil)
    }
    /// The response of `GET /store/v1/status`. The caller checks the right to see it.
    package var status: @Sendable () throws -> JSONValue = { .null }

    package init(
        port: Int?, user: @escaping @Sendable (String) -> User?,
        accounts: @escaping @Sendable (String) throws -> [String],
        grant: @escaping @Sendable (String, String) throws -> AccountKeys,
        signOut: @escaping @Sendable (String) throws -> Void,
        share: @escaping @Sendable (String, String, [UInt8], Int) throws -> Share
    ) {
        self.port = port
        self.user = user
        self.accounts = accounts
        self.grant = grant
        self.signOut = signOut
        self.share = share
    }
}

/// Credentials for the Swift and S3 APIs. No page shows them.
package final class AccountKeys {
    /// `nil` for an access key alone, which the Swift API does not take.
    let token: String?
    let accessKey, secret: String
    private let revoke: () -> Void

    /// `revoke` is called when nothing refers to them any more.
    package init(token: [UInt8]?, accessKey: [UInt8], secret: [UInt8], revoke: @escaping () -> Void = {}) {
        self.token = token.map { String(decoding: $0, as: UTF8.self) }
        self.accessKey = String(decoding: accessKey, as: UTF8.self)
        self.secret = String(decoding: secret, as: UTF8.self)
        self.revoke = revoke
    }

    deinit { revoke() }
}
