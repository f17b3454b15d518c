package import Access

/// MinIO's root user: an owner of the account `admin`, whose name and password are also an S3 key pair.
package struct MinIORoot: Equatable, Sendable {
    package let name: String
    package let password: String
    /// Whether no variable has named a root user.
    package let isDefault: Bool

    /// The user of the store, as commands name it.
    package static let userName = String(decoding: MinIORootUser.qualifiedName, as: UTF8.self)
    package static let standard = MinIORootUser.standardSecret

    /// The older pair of variables counts only without the newer one.
    static func named(by variables: inout MinIOVariables) throws -> MinIORoot {
        for (user, password) in [("MINIO_ROOT_USER", "MINIO_ROOT_PASSWORD"), ("MINIO_ACCESS_KEY", "MINIO_SECRET_KEY")] {
            let (name, secret) = (try variables.take(user), try variables.take(password))
            guard name != nil || secret != nil else { continue }
            guard let name, let secret else { throw CommandError("set both \(user) and \(password)") }
            let nobody = UserFile(clusterKey: ClusterKey(secret: [UInt8](repeating: 0, count: 32)))
            if let problem = nobody.importProblem(id: Array(name.utf8), secret: Array(secret.utf8)) {
                throw CommandError("\(user), \(password): \(problem)")
            }
            return MinIORoot(name: name, password: secret, isDefault: false)
        }
        return MinIORoot(name: standard, password: standard, isDefault: true)
    }

    /// Adds the user, or replaces their name and password. That ends their sessions and their former key pair.
    package func apply(to users: inout UserFile, now: UInt64) throws(UserFile.Failure) {
        let (account, user) = (MinIORootUser.account, MinIORootUser.name)
        let (id, secret) = (Array(name.utf8), Array(password.utf8))
        let path = MinIORootUser.path(forKey: id)
        if let known = users[Array(Self.userName.utf8)] {
            guard known.path != path || known.key != secret || users.revocationTime(of: name) != nil else { return }
            guard !isDefault else {
                throw .inUse(
                    "this store has had a root user, and does not fall back to \(Self.standard): set MINIO_ROOT_USER "
                        + "and MINIO_ROOT_PASSWORD")
            }
            let former = MinIORootUser.keyID(inPath: known.path)
            if known.accessKeys.contains(where: { $0.id == former }) {
                try users.removeAccessKey(former, account: account, name: user, now: now)
            }
            try users.setKey(account: account, name: user, key: secret, now: now)
        } else {
            try users.add(account: account, name: user, key: secret, roles: [.admin], now: now)
        }
        if let problem = users.importProblem(id: id, secret: secret) {
            throw .inUse("MINIO_ROOT_USER: \(problem). Choose another name")
        }
        try users.importAccessKey(id: id, secret: secret, account: account, name: user, now: now)
        try users.setPath(path, account: account, name: user, now: now)
    }
}
