import BlockStorage
import Daemon
import JSON
import Logging
import PlatformKit

/// The block storage service with its own threads, so that a slow store or backup target holds up no other service.
final class BlockStorageAssembly: Sendable {
    /// The name of its database file and of its schema on PostgreSQL.
    static let database = "volumes"

    let service: Service
    let tasks: [PeriodicTask]
    private let blockStorage: BlockStorageService
    private let requests = WorkerPool(named: "volume", threads: 6)
    private let jobs, copies: Turns

    /// `server` is the address of the PostgreSQL server, if the tables are on one.
    init(
        beside proxy: ProxyAssembly, directory: ClusterDirectory, server: String?, images: Service, events: EventPost,
        logger: Logger
    ) throws {
        let (jobs, copies) = (try Turns(named: "volume job"), try Turns(named: "volume copy"))
        (self.jobs, self.copies) = (jobs, copies)
        let stores = proxy.stores(in: "volumes")
        do {
            let configuration = BlockStorageConfiguration(
                database: CloudAssembly.database(of: Self.database, directory, server: server),
                directory: CloudAssembly.directory(directory), nodeID: try MemberFile.openOrCreate(directory).node,
                hostName: MemberOptions.machineName, clusterKey: try directory.open().accessKey,
                policies: { stores.places },
                disks: { proxy.diskStore(container: "volumes", policy: UInt8(clamping: $0)) },
                backups: { proxy.diskStore(container: "volume-backups", policy: UInt8(clamping: $0)) },
                images: LocalService(images) { events.tell($0, of: "image") }, caller: images.caller,
                publish: events.publish, work: { jobs.submit(for: $0, $1) }, copying: { copies.submit(for: $0, $1) })
            blockStorage = try BlockStorageService(configuration, logger: logger)
            try requests.start()
            tasks = try blockStorage.startTasks()
        } catch {
            jobs.close()
            copies.close()
            throw error
        }
        var service = blockStorage.service
        (service.workers, service.formerCaller) = (requests, images.formerCaller)
        self.service = service
    }

    /// Running jobs stop at their next check, and go on after the next start or on another node.
    func close() {
        for task in tasks { task.stop() }
        requests.close()
        jobs.close()
        copies.close()
        blockStorage.close()
    }
}
