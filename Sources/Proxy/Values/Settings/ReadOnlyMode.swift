import HTTPServer

/// Where clients can only read. What the store does by itself goes on: repairs, and the end of objects that expire.
struct ReadOnlyMode: Equatable, Sendable {
    /// All accounts, but for `exceptions`.
    let isForAll: Bool
    private let accounts: Set<[UInt8]>
    private let exceptions: Set<[UInt8]>
    private let allowsDeletes: Bool

    static let refusal = OperationError(.methodNotAllowed, "Writes are disabled for this account.")

    /// `nil` when it is for no account.
    init?(_ values: SettingValues) throws(SettingError) {
        isForAll = try values.flag(.readOnly)
        accounts = values.restrictedAccounts(.readOnlyAccounts)
        exceptions = values.accounts(.readOnlyExcept)
        allowsDeletes = try values.flag(.readOnlyAllowsDeletes)
        if !isForAll, accounts.isEmpty { return nil }
    }

    /// - Parameters:
    ///   - account: that is written to.
    ///   - isBulkDelete: whether a POST deletes, and does nothing else.
    func refuses(_ method: HTTPMethod, to account: [UInt8], isBulkDelete: Bool) -> Bool {
        switch method {
        case .put, .copy: isReadOnly(account)
        case .post: !(allowsDeletes && isBulkDelete) && isReadOnly(account)
        case .delete: !allowsDeletes && isReadOnly(account)
        case .get, .head, .options, .patch, .trace, .connect, .other: false
        }
    }

    private func isReadOnly(_ account: [UInt8]) -> Bool {
        !exceptions.contains(account) && (isForAll || accounts.contains(account))
    }
}
