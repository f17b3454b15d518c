package import CloudBackups
import ServiceAPI
package import BlockStorage
import CloudCommands
import ClusterMap
import Daemon
import Diagnostics
import Identities
import Identity
import JSON
import Logging
import Membership
import NIOCore
package import PlatformKit
import Proxy
import VirtualDisk
import VolumeExport

/// The block storage service with its own threads, so that a slow store or backup target holds up no other service.
package final class BlockStorageAssembly: ServiceAssembly {
    package static let name = "block storage"
    package static var commands: ServiceCommands {
        ServiceCommands(use: [trashCommand], administration: [VolumeCommand.self])
    }
    /// The name of its database file and of its schema on PostgreSQL.
    package static let database = "volumes"

    package let services: [Service]
    /// Programs built with gophercloud before 2.7 look only for `volumev3`.
    package let catalog = [
        ServiceEndpoint(type: "block-storage", name: "cinder", path: "/volume/v3"),
        ServiceEndpoint(type: "volumev3", name: "cinderv3", path: "/volume/v3"),
    ]
    package let tasks: [PeriodicTask]
    private let blockStorage: BlockStorageService

    package static func state(in tables: CloudTables, stores: CloudTables.Stores?) -> [CloudBackups.Service] {
        let own = BlockStorageService.tables {
            guard let stores else { return [:] }
            return Dictionary(stores.consistent.map { (Int($0), stores.open("volumes", $0)) }) { first, _ in first }
        }
        return [tables.database(database, own.keeping(BlockStorageService.revocations))]
    }

    package init(_ context: ServiceContext, parts: Parts) throws {
        let proxy = context.proxy
        let afterJobs = parts.reserve()
        // Running jobs stop at their next check, and go on after the next start or on another node.
        let copies = try parts.start("copies", turnsNamed: "volume copy")
        let targets = TargetThreads(sharing: copies)
        try parts.onStop("backup targets", targets.close)
        let jobs = try parts.start("jobs", turnsNamed: "volume job")
        let stores = proxy.stores(in: "volumes")
        var configuration = BlockStorageConfiguration(
            database: context.database(Self.database), directory: context.cloudDirectory, nodeID: context.nodeID,
            hostName: context.hostName, clusterKey: try context.directory.open().accessKey,
            policies: { stores.places },
            disks: { proxy.diskStore(container: "volumes", policy: UInt8(clamping: $0)) },
            backups: { proxy.diskStore(container: "volume-backups", policy: UInt8(clamping: $0)) },
            images: try context.requireService("image"), compute: { context.service("compute") },
            caller: context.caller, publish: context.events.publish,
            work: { jobs.submit(for: $0, $1) }, copying: { copies.submit(for: $0, $1) },
            world: context.world)
        configuration.clusterID = try context.directory.open().clusterID
        configuration.otherBins = [try context.require(ImagesAssembly.self).trashBin]
        configuration.userName = { [identity = context.identity] in try identity.name(ofUser: $0) }
        configuration.databases = { context.service("database") }
        configuration.workAtTarget = targets.work
        configuration.keys = { context.keys }
        configuration.requiresEncryption = { [map = context.member.map] in
            RequiredEncryption.isSet(for: $0, in: map.map?.settings ?? [:])
        }
        configuration.freeShare = { try Capacity(askingNodeIn: context.directory).freeShare }
        configuration.hasRelease1Nodes = { [map = context.member.map] in map.formats < .release1Point1 }
        let blockStorage = try afterJobs.start("service") {
            try BlockStorageService(configuration, logger: context.logger)
        } stop: {
            $0.close()
        }
        self.blockStorage = blockStorage
        let requests = try parts.start("requests", pool: WorkerPool(named: "volume", threads: 6))
        let verifier = try parts.start(
            "verifier", { try [blockStorage.verifier].start(logger: context.logger) }, stop: TargetWork.stop)
        tasks = try verifier + parts.startTasks { try blockStorage.startTasks() }
        var service = blockStorage.service
        service.workers = requests
        service.formerCaller = context.formerCaller
        services = [service]
        context.calls.serve(
            HostCalls.export, revision: { $0.value.action == .check ? blockStorage.revision : nil }
        ) {
            // Attachments name the machine, which only this node knows of itself.
            let name = $0.host.nodeID == context.nodeID ? MachineAddresses.machineName : $0.host.name
            return try blockStorage.exports(nodeID: $0.host.nodeID, hostName: name).respond(to: $0.value)
        }
        context.calls.serve(TrashUsage.call) { _ in
            let usage = try blockStorage.trashUsage()
            return TrashUsage(items: usage.items, bytes: usage.bytes)
        }
        context.calls.serveLater(BackupPiece.call) { piece, respond in
            blockStorage.readBackup(piece.range, ofChunk: piece.chunk, volume: piece.volume) {
                respond($0.map(BackupPiece.response))
            }
        }
    }

    package var holdings: ProjectHoldings { blockStorage.holdings }
    package var healthChecks: [HealthCheck] { blockStorage.healthChecks }

    package func keysInUse(among keys: Set<String>) throws -> Set<String> { try blockStorage.keysInUse(among: keys) }

    package var backupTargets: BackupTargets { blockStorage.backupTargets }

    package func changeMark() throws -> String { try blockStorage.changeMark() }
}
