import BlockStorage
import CloudBackups
import Cryptography
import Daemon
import Identity
import PlatformKit

extension CloudTables {
    /// What sends the backups to these targets.
    func offsiteCopies(
        to targets: BackupTargets, in stores: Stores, clock: WallClock? = nil, days: @escaping @Sendable () -> Int
    ) throws -> OffsiteCopies {
        let identity = try directory.open()
        let purposes = all(stores: nil).flatMap { $0.tables.recovery?.keyPurposes ?? [] }
        let clusterKeys = [identity.accessKey] + identity.accessKey.former
        let pairs = purposes.map { purpose in (purpose, clusterKeys.map { $0.derive(purpose) }) }
        let derived = Dictionary(pairs) { first, _ in first }
        return OffsiteCopies(
            cloud: identity.clusterID, days: days,
            keys: {
                var keys = derived
                keys[IdentityRecovery.keyPurpose] = try IdentityRecovery.credentialKeys(
                    in: CloudFiles.secrets(directory))
                return keys
            }, parts: try parts(in: stores, targets: targets),
            targets: {
                try targets.all().map { target in
                    OffsiteCopies.Target(name: target.name, endpoint: target.endpoint, isDefault: target.isDefault) {
                        try targets.lastChange(at: target.name)
                    }
                }
            }, backups: { try backups(in: stores, clock: clock) })
    }

    /// What copies at backup targets carry beside the databases, in the order in which a recovery applies it.
    func parts(in stores: Stores, targets: BackupTargets) throws -> [any CopyPart] {
        var parts: [any CopyPart] = []
        parts += try stateParts(targets: targets)
        parts += BucketsPart.parts(of: directory, through: stores.proxy.proxy)

        parts.append(UsageHistoryPart(stores.proxy.proxy))
        parts += try imagesAndAuditLog(in: stores)
        return parts
    }
}
