package import CloudBackups
import ServiceAPI
import Daemon
import Glibc
import Metering
import NIOCore
package import PlatformKit
import Proxy
import SQL
import StorageWire

/// The metric and alarming services with their own request threads.
///
/// It starts before the services whose events it records and closes after them, so that it misses none.
package final class MeteringAssembly: ServiceAssembly {
    package static let name = "metering"
    static let database = "metering"
    private static let isTest = getenv("RINGFORT_TEST_METERING") != nil
    /// In seconds, between samples.
    static let interval = isTest ? 1 : 60
    /// In seconds, between two reports of a node's requests.
    static let requestInterval: UInt64 = isTest ? 1 : 10

    package let services: [Service]
    package let catalog = [
        ServiceEndpoint(type: "metric", name: "gnocchi", path: "/metric"),
        ServiceEndpoint(type: "alarming", name: "aodh", path: "/alarming"),
    ]
    package let tasks: [PeriodicTask]
    private let metering: MeteringService

    package static func state(in tables: CloudTables, stores: CloudTables.Stores?) -> [CloudBackups.Service] {
        [tables.database(database, MeteringService.tables)]
    }

    package init(_ context: ServiceContext, parts: Parts) throws {
        let pages = context.proxy.pages()
        var configuration = MeteringConfiguration(
            database: context.database(Self.database), nodeID: context.nodeID, version: ProgramReport.own.version,
            interval: Self.interval, stores: context.proxy.stores(in: "metrics"),
            caller: context.caller, service: { context.service($0) },
            post: { try pages.post($1, to: $0, requestID: $2) }, storeUsage: { Self.usage(of: $0, context.proxy) },
            world: context.world)
        configuration.archiveBytes = { try context.require(DatabaseAssembly.self).archiveBytes() }
        let metering = try parts.start("service") {
            try MeteringService(configuration, logger: context.logger)
        } stop: {
            $0.close()
        }
        let relay = context.events.relay
        try parts.start("events") {
            relay.use(EventRelay.Meter(concerns: metering.concerns, record: { try metering.record($0) }))
        } stop: { _ in
            relay.use(nil)
        }
        self.metering = metering
        let intake = NotificationIntake(
            metering: metering, leases: relay.leases, logger: context.logger,
            broker: { [proxy = context.proxy] in proxy.cloudBroker },
            queues: { [proxy = context.proxy] in proxy.cloudBrokerQueues })
        let own = [
            Chore("metering-backlog", everySeconds: 2) { try relay.catchUp(.metering, goesOn: $0) },
            context.events.brokerChore("notification-intake", everySeconds: 2) { try intake.run(goesOn: $0) },
        ]
        let requests = try parts.start("requests", pool: WorkerPool(named: "metering", threads: 3))
        tasks = try parts.startTasks { try (metering.chores + own).start(logger: context.logger) }
        // A task may be waiting for a webhook.
        try parts.onStop("webhooks", pages.close)
        services = metering.services.map { service in
            var service = service
            service.workers = requests
            return service
        }
        context.calls.serve(HostCalls.sample) {
            try metering.record($0.value.statistics, of: $0.value.server, node: $0.host.nodeID)
            return Nothing()
        }
        context.calls.serve(RequestReporter.call) {
            try metering.record(requests: $0)
            return Nothing()
        }
        // The map may not show this node's cloud yet.
        context.proxy.accountTally.start()
    }

    package static func start(onEveryNode member: Member, process: ServerProcess, parts: Parts) throws {
        guard let proxy = member.proxy else { return }
        let reporter = try parts.start("request counts") {
            try RequestReporter(
                proxy.accountTally, member: member.context, clock: process.clock.forServices, logger: process.logger)
        } stop: {
            $0.close()
        }
        let tasks = try parts.startTasks("request reports") {
            try reporter.chores(everySeconds: requestInterval).start(logger: process.logger)
        }
        member.add(tasks.map(\.control))
    }

    package func projectsWithBuckets() throws -> [String] { try metering.projectsWithBuckets() }

    package var holdings: ProjectHoldings { metering.holdings }

    package func changeMark() throws -> String { try metering.changeMark() }

    private static func usage(of project: String, _ assembly: ProxyAssembly) -> StoreUsage? {
        let (eventLoop, proxy) = assembly.loops[0]
        let state = try? eventLoop.flatSubmit {
            let loop = proxy.value
            let account = TableTarget(cluster: loop.cluster, account: Array("AUTH_\(project)".utf8))
            return loop.future { try await loop.replicas.read(account) }
        }.wait()
        return state.map { StoreUsage(bytes: Int($0.bytes), objects: Int($0.count), containers: Int($0.rows)) }
    }
}
