import BlockStorage
package import CloudBackups
import ClusterMap
import Membership
package import PlatformKit
import Proxy
import ServiceAssemblies

/// Copies the cloud's backups to the backup targets, and brings a lost cloud back from there.
package final class RecoveryAssembly: ServiceAssembly {
    package static let name = "recovery"
    package static var commands: ServiceCommands { ServiceCommands(administration: [CloudCommand.self]) }

    package let services: [Service] = []
    package let catalog: [ServiceEndpoint] = []
    package let tasks: [PeriodicTask] = []
    package let holdings = ProjectHoldings([])
    private let targets: BackupTargets

    package static func state(in tables: CloudTables, stores: CloudTables.Stores?) -> [CloudBackups.Service] { [] }

    package init(_ context: ServiceContext, parts: Parts) throws {
        targets = try context.require(BlockStorageAssembly.self).backupTargets
    }

    package func open(_ context: ServiceContext, parts: Parts) throws {
        let (proxy, parts) = (context.proxy, parts.section("offsite copies"))
        let copies = try context.tables.offsiteCopies(
            to: targets, in: proxy.cloudStores, clock: proxy.clock.forServices
        ) {
            proxy.cloudBackupDays
        }
        context.health.watch(
            try parts.start("tasks", { try copies.chores.start(logger: context.logger) }, stop: TargetWork.stop))
        let buckets = BucketCoverage(
            proxy.loops[0].proxy, isScheduled: { try context.require(ComputeAssembly.self).hasCloudSchedule() },
            remotes: { [map = context.member.map] in try Remote.all(in: map.map?.settings ?? [:]) })
        try parts.startChecks([copies.healthCheck, copies.lagCheck, buckets.healthCheck], on: context.health)
    }

    /// It has no database.
    package func changeMark() -> String { "" }
}
