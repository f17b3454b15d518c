/// The marks of disabled users. They are entries of their own, so no concurrent change of a user undoes them.
package enum UserLocks {
    private static let (switchPurpose, lockPurpose) = ("switch", "lock")
    private static let switchPrefix = PrincipalKind.group.name("\(switchPurpose)-".utf8)
    private static let lockPrefix = PrincipalKind.group.name("\(lockPurpose)-".utf8)
    private static let disabledValue = "off"

    package static func isDisabled(_ user: UserFile.User, in file: UserFile) -> Bool {
        file.mark(switchName(of: user))?.key.elementsEqual(disabledValue.utf8) ?? false
    }

    /// Whether the user is disabled, or their account is suspended.
    static func bar(_ user: UserFile.User, in file: UserFile) -> Bool {
        file.isSuspendedAtAnySite(user.account) || isDisabled(user, in: file)
    }

    /// Disabling also ends the user's tokens and sessions for good. Their keys work again once they are enabled.
    package static func setDisabled(
        _ isDisabled: Bool, account: [UInt8], name: [UInt8], in file: inout UserFile, now: UInt64
    ) throws(UserFile.Failure) {
        let user = try file.user(account, name)
        guard user.kind == .user else { throw .noSuchUser }
        guard isDisabled || file.mark(switchName(of: user)) != nil else { return }
        try file.setMark(switchName(of: user), to: isDisabled ? disabledValue : "on", now: now)
        if isDisabled { try file.write(user, isRemoved: false, now: now) }
    }

    /// The names or ids of users whom the identity service has yet to disable, because it was not running.
    package static func pending(in file: UserFile) -> [String] {
        let prefix = UserFile.revocationAccount + [UInt8(ascii: ":")] + lockPrefix
        let marks = file.entries.values(withPrefix: prefix).filter { !$0.isRemoved }
        return marks.map { String(decoding: $0.user.key, as: UTF8.self) }
    }

    package static func setPending(_ isPending: Bool, of name: String, in file: inout UserFile, now: UInt64)
        throws(UserFile.Failure)
    {
        let markName = UserFile.markName(lockPurpose, name)
        if isPending {
            try file.setMark(markName, to: name, now: now)
        } else if let known = file.mark(markName) {
            try file.remove(account: known.account, name: known.name, now: now)
        }
    }

    /// Whether an entry is one of these marks.
    static func isMark(_ entry: UserFile.User) -> Bool {
        entry.account == UserFile.revocationAccount
            && (entry.name.starts(with: switchPrefix) || entry.name.starts(with: lockPrefix))
    }

    /// Of the mark that says whether a user is disabled.
    static func switchName(of user: UserFile.User) -> [UInt8] {
        UserFile.markName(switchPurpose, "\(String(decoding: user.qualifiedName, as: UTF8.self)) \(user.created)")
    }
}
