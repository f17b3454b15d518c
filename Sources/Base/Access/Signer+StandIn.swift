/// Signers without a secret, for asking what somebody could do. No signature verifies against them.
extension Signer {
    /// - Parameter key: the id of one of the user's access keys, whose policy then limits the signer.
    package static func standIn(for user: UserFile.User, key: [UInt8]? = nil, in users: UserFile) -> Signer {
        Signer(user, of: users, accessKey: key ?? user.qualifiedName, token: nil, secret: [], session: nil)
    }

    /// For a user of the identity service; `nil` if that is a user of the store who may not sign in.
    package static func standIn(for identity: Identity, in users: UserFile) -> Signer? {
        StorePeople(users).denials(of: identity).map { Signer(identity, accessKey: [], secret: [], denials: $0) }
    }

    /// For the users whom no policy and no ACL names. No account can have this name.
    package static func standInForAnyUser(in users: UserFile) -> Signer {
        let name = Array(". any".utf8)
        let user = UserFile.User(account: name, name: name, roles: [], created: 0, changed: 0, generation: 0, key: [])
        return standIn(for: user, in: users)
    }
}
