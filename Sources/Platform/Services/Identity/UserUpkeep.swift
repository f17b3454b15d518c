import Logging
import PlatformKit
import Synchronization

/// The background work for users: the copies of LDAP's and the store's, plain hashes, and the link keys of deleted ones.
final class UserUpkeep: Sendable {
    private let service: IdentityService
    private let links: LinkKeyMakers
    private let areHashesEncrypted = Atomic(false)

    init(_ service: IdentityService) {
        self.service = service
        links = LinkKeyMakers(users: service.storeUsers)
    }

    func start(logger: Logger) throws -> PeriodicTask {
        try PeriodicTask("directory-sync", everySeconds: 2, logger: logger) { [self] _ in
            try service.authentication.directories.syncDue()
            try service.storeUsers.sync()
            try links.endKeysOfDeletedUsers()
            guard !areHashesEncrypted.load(ordering: .relaxed) else { return }
            areHashesEncrypted.store(try service.hashes.encryptPlain(in: service.database), ordering: .relaxed)
        }
    }
}
