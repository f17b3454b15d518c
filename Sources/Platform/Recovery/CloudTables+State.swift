import BlockStorage
import CloudBackups

extension CloudTables {
    /// The parts that buckets and servers rely on, so a recovery applies them first.
    func stateParts(targets: BackupTargets) throws -> [any CopyPart] {
        let otherTargets = BackupTargetsPart(
            cloud: try directory.open().clusterID, all: { try targets.all() },
            add: { try targets.set($0.name, to: $0.endpoint, isDefault: $0.isDefault) })
        return [
            try UsersPart(directory), LedgerPart(directory), try SettingsPart(directory), try AlertsPart(directory),
            otherTargets,
        ]
    }
}
