package import Access
import ArgumentParser
import Daemon
package import Logging

/// The credentials of the user `admin:admin` that a new store starts with.
package struct FirstUserOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The password of the first user, admin, in a new store (default: random).",
            discussion:
                "Set RINGFORT_ADMIN_PASSWORD or RINGFORT_ADMIN_PASSWORD_FILE to keep it out of the process list.",
            valueName: "password"))
    var adminPassword: String?

    @Option(help: ArgumentHelp("An S3 access key for the first user of a new store.", valueName: "key"))
    var adminAccessKey: String?

    @Option(
        help: ArgumentHelp(
            "The secret key for --admin-access-key.",
            discussion:
                "Set RINGFORT_ADMIN_SECRET_KEY or RINGFORT_ADMIN_SECRET_KEY_FILE to keep it out of the process list.",
            valueName: "secret"))
    var adminSecretKey: String?

    @Option(
        help: ArgumentHelp(
            "An S3 key pair of a new store that can read and write one of admin's buckets; repeat for several.",
            discussion: "Set RINGFORT_BUCKET_KEY or RINGFORT_BUCKET_KEY_FILE to keep it out of the process list.",
            valueName: "bucket:key:secret"))
    var bucketKey: [String] = []

    private static let name = Array("admin".utf8)

    package func validate() throws {
        if let password = adminPassword?.utf8 {
            // It travels in an HTTP header, which loses spaces at its ends.
            guard (1...UserFile.maximumKeyLength).contains(password.count), password.first != 32, password.last != 32,
                password.allSatisfy({ $0 >= 32 && $0 != 127 })
            else {
                throw ValidationError(
                    "--admin-password has 1 to \(UserFile.maximumKeyLength) printable characters and no space at either end"
                )
            }
        }
        guard (adminAccessKey == nil) == (adminSecretKey == nil) else {
            throw ValidationError("--admin-access-key and --admin-secret-key must be given together")
        }
        let nobody = UserFile(clusterKey: ClusterKey(secret: [UInt8](repeating: 0, count: 32)))
        if let pair, let problem = nobody.importProblem(id: pair.id, secret: pair.secret) {
            throw ValidationError("--admin-access-key, --admin-secret-key: \(problem)")
        }
        try checkBucketKeys(in: nobody)
    }

    private func checkBucketKeys(in empty: UserFile) throws {
        guard bucketKey.count <= BucketKey.maxCount else {
            throw ValidationError("--bucket-key can be given at most \(BucketKey.maxCount) times")
        }
        var users = empty
        for key in try bucketKey.map(BucketKey.init) {
            if let problem = users.importProblem(id: key.id, secret: key.secret) {
                throw ValidationError("--bucket-key: \(problem)")
            }
            guard key.id != pair?.id, key.id != Self.name, (try? key.add(to: &users, account: Self.name, now: 1)) != nil
            else { throw ValidationError("--bucket-key: an access key must be a valid user name, and not admin's") }
        }
    }

    private var pair: (id: [UInt8], secret: [UInt8])? {
        guard let adminAccessKey, let adminSecretKey else { return nil }
        return (Array(adminAccessKey.utf8), Array(adminSecretKey.utf8))
    }

    /// Creates the user and returns their password.
    ///
    /// - Parameter save: gets the password first, so that no interruption leaves a user whose password nobody has.
    package func add(to store: UserStore, ownsAllAccounts: Bool, save: ([UInt8]) throws -> Void) throws -> [UInt8] {
        let key = try adminPassword.map { Array($0.utf8) } ?? RandomBytes.makeKeyText()
        try save(key)
        let (name, now) = (Self.name, WallClock.system.ticks)
        let bucketKeys = try bucketKey.map(BucketKey.init)
        let roles: UserRoles = ownsAllAccounts ? [.admin, .resellerAdmin] : [.admin]
        try store.edit { users throws(UserFile.Failure) in
            try users.add(account: name, name: name, key: key, roles: roles, now: now)
            for bucketKey in bucketKeys { try bucketKey.add(to: &users, account: name, now: now) }
            guard let pair else { return }
            try users.importAccessKey(id: pair.id, secret: pair.secret, account: name, name: name, now: now)
        }
        return key
    }

    /// Warns about credentials that were given but are not those of the existing store.
    package func warnIfUnused(_ users: UserFile, logger: Logger) {
        if let adminPassword, users[Array("admin:admin".utf8)]?.key != Array(adminPassword.utf8) {
            logger.warning("--admin-password applies only to a new store; change it with `ringfort user set-key`")
        }
        if let pair, users.signer(pair.id)?.secret != pair.secret {
            logger.warning("--admin-access-key applies only to a new store; add it with `ringfort key create`")
        }
        if bucketKey.compactMap({ try? BucketKey($0) }).contains(where: { users.signer($0.id)?.secret != $0.secret }) {
            logger.warning("--bucket-key applies only to a new store; add it with `ringfort key create`")
        }
    }

    package init() {}
}
