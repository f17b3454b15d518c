import Daemon
import Glibc
import Metering
import NIOCore
import PlatformKit
import Proxy

/// The metric and alarming services with their own request threads.
///
/// It starts before the services whose events it records and closes after them, so that it misses none.
final class MeteringAssembly: ServiceAssembly {
    private static let database = "metering"
    private static let intervalSeconds = 60

    let services: [Service]
    let catalog = [
        CatalogEntry(type: "metric", name: "gnocchi", path: "/metric"),
        CatalogEntry(type: "alarming", name: "aodh", path: "/alarming"),
    ]
    let tasks: [PeriodicTask]
    private let metering: MeteringService
    private let pages: ServicePages
    private let requests = WorkerPool(named: "metering", threads: 3)

    init(_ context: ServiceContext) throws {
        let pages = context.proxy.pages()
        let isTest = getenv("RINGFORT_TEST_METERING") != nil
        let configuration = MeteringConfiguration(
            database: context.database(Self.database), nodeID: context.nodeID, version: Ringfort.version,
            interval: isTest ? 1 : Self.intervalSeconds, stores: context.proxy.stores(in: "metrics"),
            caller: context.caller, service: { context.service($0) },
            post: { try pages.post($1, to: $0, requestID: $2) }, storeUsage: { Self.usage(of: $0, context.proxy) })
        let metering = try MeteringService(configuration, logger: context.logger)
        (self.metering, self.pages) = (metering, pages)
        do {
            try requests.start()
            tasks = try metering.startTasks()
        } catch {
            requests.close()
            metering.close()
            throw error
        }
        services = metering.services.map { [requests] service in
            var service = service
            service.workers = requests
            return service
        }
        context.metering = metering
        context.events.record { try metering.record($0) }
    }

    static func moveTables(_ place: (String) -> (file: String, server: String)) throws {
        try MeteringService.move(from: place(database).file, to: place(database).server)
    }

    func close() {
        pages.close()
        for task in tasks { task.stop() }
        requests.close()
        metering.close()
    }

    private static func usage(of project: String, _ assembly: ProxyAssembly) -> StoreUsage? {
        let (eventLoop, proxy) = assembly.loops[0]
        let promise = eventLoop.makePromise(of: StoreUsage?.self)
        eventLoop.execute {
            let account = TableTarget(cluster: proxy.value.cluster, account: Array("AUTH_\(project)".utf8))
            TableRead.run(proxy.value, account) { outcome in
                guard case .state(let state) = outcome else { return promise.succeed(nil) }
                promise.succeed(
                    StoreUsage(bytes: Int(state.bytes), objects: Int(state.count), containers: Int(state.rows)))
            }
        }
        return try? promise.futureResult.wait()
    }
}
