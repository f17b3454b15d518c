package import CloudBackups
import CloudCommands
import Daemon
import Identity
import Images
import Logging
import NIOCore
package import PlatformKit
import Synchronization
import TextFiles
import VirtualDisk

/// The image service. Its requests share the cloud port's threads.
package final class ImagesAssembly: ServiceAssembly {
    package static let name = "images"
    package static var commands: ServiceCommands { ServiceCommands(use: [imageCommand]) }
    static let database = "images"

    package let services: [Service]
    package let catalog = [ServiceEndpoint(type: "image", name: "glance", path: "/image")]
    package let tasks: [PeriodicTask]
    private let images: ImagesService
    private let movers: WorkerPool
    private let group: any EventLoopGroup
    private let logger: Logger
    private let isClosing = Atomic(false)

    /// Between two looks for images whose bytes are to go.
    private static let sweepPause = TimeAmount.seconds(5)

    package static func state(in tables: CloudTables, stores: CloudTables.Stores?) -> [CloudBackups.Service] {
        [tables.database(database, ImagesService.tables.keeping(ImagesService.revocations))]
    }

    package init(_ context: ServiceContext, parts: Parts) throws {
        let (proxy, identity, events, logger) = (context.proxy, context.identity, context.events, context.logger)
        let (own, clock) = (context.cloudDirectory, proxy.clock.forServices)
        let protections = try Self.protections("\(own)/property-protections.conf", logger: logger)
        let turns = try parts.start("imports", turnsNamed: "import")
        let pages = try parts.start("downloads", proxy.pages) { $0.close() }
        images = try ImagesService(
            path: context.database(Self.database),
            node: context.nodeID, world: context.world, stores: proxy.stores(in: "images"),
            disks: { DiskLibrary(store: proxy.diskStore(container: "volumes", policy: UInt8(clamping: $0))) },
            pages: pages, work: { turns.submit(for: $0, $1) }, logger: logger,
            services: { [identity] in try identity.url(of: "image", $1, in: $0) },
            mirror: { [weak proxy] in proxy?.imageCatalog },
            keyManager: { [weak context] in context?.service("key-manager") },
            cache: ImageCacheConfiguration(
                directory: "\(own)/cache", most: { [weak proxy] in proxy?.imageCacheBytes ?? 0 },
                report: { image, reason in
                    logger.error(
                        "Failed to cache an image", metadata: ["image": "\(image)", "reason": "\(reason)"])
                }),
            protections: protections, limit: { [identity] in try identity.limit($0, of: "image", for: $1) },
            host: events.host,
            caller: context.caller
        ) { clock.seconds }
        let delivery = events.chore("image-events", delivering: images.outbox)
        tasks = try parts.startTasks { try [delivery].start(logger: logger) }
        var service = images.service
        service.formerCaller = context.formerCaller
        services = [service]
        movers = context.movers
        group = context.group
        self.logger = logger
    }

    package func open(_ context: ServiceContext, parts: Parts) throws {
        try parts.start("image sweep") {
            sweep(wasWell: true)
        } stop: { [self] in
            isClosing.store(true, ordering: .relaxed)
        }
    }

    var trashBin: TrashBin { images.trashBin }

    package var holdings: ProjectHoldings { images.holdings }
    package var healthChecks: [HealthCheck] { images.healthChecks }

    package func changeMark() throws -> String { try images.changeMark() }

    /// Who may do what with which properties of images; `nil` where there is no such file.
    private static func protections(_ path: String, logger: Logger) throws -> PropertyProtections? {
        guard let text = try TextFile.read(path, limit: 1 << 20) else { return nil }
        do {
            let protections = try PropertyProtections(text)
            for problem in protections.problems {
                logger.warning(
                    "A property protection rule may not work as intended",
                    metadata: ["file": "\(path)", "problem": "\(problem)"])
            }
            return protections
        } catch {
            throw CommandError("\(path) is not understood, \(error)")
        }
    }

    /// Removes what is due, and does it again after a pause.
    ///
    /// - Parameter wasWell: the last time; what goes on failing is said once.
    private func sweep(wasWell: Bool) {
        movers.submit { [weak self] activity in
            guard let self, activity == .active else { return }
            let isWell = removeDue(wasWell: wasWell)
            group.next().scheduleTask(in: Self.sweepPause) { [weak self] in self?.sweep(wasWell: isWell) }
        }
    }

    private func removeDue(wasWell: Bool) -> Bool {
        do {
            try images.sweep { !isClosing.load(ordering: .relaxed) }
            return true
        } catch {
            if wasWell {
                logger.error(
                    "A background image task failed; it will be retried",
                    metadata: ["reason": "\(error)"])
            }
            return false
        }
    }
}
