import ServiceAPI
import BlockStorage
import ClusterMap
import Daemon
import JSON
import Logging
import Membership
import NIOCore
import PlatformKit
import Proxy
import VirtualDisk
import VolumeExport

/// The block storage service with its own threads, so that a slow store or backup target holds up no other service.
final class BlockStorageAssembly: ServiceAssembly {
    /// The name of its database file and of its schema on PostgreSQL.
    static let database = "volumes"

    let services: [Service]
    /// Programs built with gophercloud before 2.7 look only for `volumev3`.
    let catalog = [
        CatalogEntry(type: "block-storage", name: "cinder", path: "/volume/v3"),
        CatalogEntry(type: "volumev3", name: "cinderv3", path: "/volume/v3"),
    ]
    let tasks: [PeriodicTask]
    private let blockStorage: BlockStorageService

    init(_ context: ServiceContext, parts: Parts) throws {
        let proxy = context.proxy
        let afterJobs = parts.reserve()
        // Running jobs stop at their next check, and go on after the next start or on another node.
        let copies = try parts.start("copies", turnsNamed: "volume copy")
        let jobs = try parts.start("jobs", turnsNamed: "volume job")
        let stores = proxy.stores(in: "volumes")
        var configuration = BlockStorageConfiguration(
            database: context.database(Self.database), directory: context.cloudDirectory, nodeID: context.nodeID,
            hostName: context.host.name, clusterKey: try context.directory.open().accessKey,
            policies: { stores.places },
            disks: { proxy.diskStore(container: "volumes", policy: UInt8(clamping: $0)) },
            backups: { proxy.diskStore(container: "volume-backups", policy: UInt8(clamping: $0)) },
            images: try context.requireService("image"), compute: { context.service("compute") },
            caller: context.caller, publish: context.events.publish,
            work: { jobs.submit(for: $0, $1) }, copying: { copies.submit(for: $0, $1) },
            world: context.world)
        configuration.clusterID = try context.directory.open().clusterID
        configuration.keys = { context.keys }
        configuration.requiresEncryption = { [map = context.machine.member.map] in
            RequiredEncryption.isSet(for: $0, in: map.map?.settings ?? [:])
        }
        configuration.freeShare = { try ClusterClient.freeShare(askingNodeIn: context.directory) }
        configuration.hasRelease1Nodes = { [map = context.machine.member.map] in map.formats < .release1Point1 }
        let blockStorage = try afterJobs.start("service") {
            try BlockStorageService(configuration, logger: context.logger)
        } stop: {
            $0.close()
        }
        self.blockStorage = blockStorage
        context.volumeKeysInUse = { try blockStorage.keysInUse(among: $0) }
        let requests = try parts.start("requests", pool: WorkerPool(named: "volume", threads: 6))
        tasks = try parts.startTasks { try blockStorage.startTasks() }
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
        context.calls.serveLater(BackupPiece.call) { piece, respond in
            blockStorage.readBackup(piece.range, ofChunk: piece.chunk, volume: piece.volume) {
                respond($0.map(BackupPiece.response))
            }
        }
    }

    var holdings: ProjectHoldings { blockStorage.holdings }
    var healthChecks: [HealthCheck] { blockStorage.healthChecks }

    var backupTargets: BackupTargets { blockStorage.backupTargets }

    func changeMark() throws -> String { try blockStorage.changeMark() }
}

extension ProxyAssembly {
    /// A hidden container in a storage policy. Its calls fail with `unavailable` after ten seconds of retries.
    func diskStore(container: String, policy: UInt8) -> any DiskStore {
        let (eventLoop, proxy) = loops[loops.count - 1]
        return ClusterDiskStore(proxy, on: eventLoop, container: container, policy: policy, retryingFor: .seconds(10))
    }
}
