import Access
package import CloudBackups
import Daemon
import HTTPClient
import HTTPServer
import Identity
import NIOCore
import Orchestration
package import PlatformKit
import StorageWire

/// The orchestration service with its own request threads.
package final class OrchestrationAssembly: ServiceAssembly {
    package static let name = "orchestration"
    static let database = "stacks"

    package let services: [Service]
    package let catalog = [
        ServiceEndpoint(type: "orchestration", name: "heat", path: "/orchestration/v1/%(project_id)s")
    ]
    package let tasks: [PeriodicTask]
    private let orchestration: OrchestrationService

    package static func state(in tables: CloudTables, stores: CloudTables.Stores?) -> [CloudBackups.Service] {
        [tables.database(database, OrchestrationService.tables)]
    }

    package init(_ context: ServiceContext, parts: Parts) throws {
        let pages = context.proxy.pages()
        let configuration = OrchestrationConfiguration(
            database: context.database(Self.database), nodeID: context.nodeID, host: context.address,
            version: ProgramReport.own.version,
            clusterKey: try context.directory.open().accessKey, caller: context.caller,
            trustToken: { [identity = context.identity] in try identity.token(ofTrust: $0) },
            service: { context.service($0) }, objectStore: { try Self.callStore($0, $1, $2, context) },
            pages: pages, publish: context.events.publish, world: context.world)
        let orchestration = try parts.start("service") {
            try OrchestrationService(configuration, logger: context.logger)
        } stop: {
            $0.close()
        }
        self.orchestration = orchestration
        let requests = try parts.start("requests", pool: WorkerPool(named: "orchestration", threads: 4))
        tasks = try parts.startTasks { try orchestration.startTasks() }
        // Tasks and requests may be waiting for a download.
        try parts.onStop("downloads", pages.close)
        var service = orchestration.service
        service.workers = requests
        services = [service]
    }

    package var holdings: ProjectHoldings { orchestration.holdings }

    package func changeMark() throws -> String { try orchestration.changeMark() }
    package var healthChecks: [HealthCheck] { orchestration.healthChecks }

    /// Makes one request of this node's Swift API, through a loopback listener that lasts as long as the request.
    /// The public listener would not do, because its certificate need not name an address of this machine.
    static func callStore(
        _ method: String, _ path: String, _ headers: [String: String], _ context: ServiceContext, body: [UInt8]? = nil
    ) throws -> OrchestrationConfiguration.StoreResponse {
        let listener = try HTTPListener.bind(
            host: "127.0.0.1", port: 0, group: context.group, application: context.proxy.application,
            configuration: context.proxy.frontend.httpConfiguration, logger: context.logger
        ).wait()
        let client = HTTPClient(HTTPClientConfiguration(proxies: .direct))
        defer {
            client.close()
            try? listener.drain(within: .seconds(1)).wait()
        }
        do {
            let url = "http://127.0.0.1:\(listener.address.port ?? 0)\(path)"
            let response = try client.send(
                HTTPClientRequest(method, url: url, headers: headers.map { (name: $0, value: $1) }),
                body: body.map { .bytes($0) } ?? .none)
            let fields = response.headers.map {
                (String(decoding: $0.name, as: UTF8.self).lowercased(), String(decoding: $0.value, as: UTF8.self))
            }
            // The store accepts the cloud's tokens only once the node has started.
            return (response.status == 401 ? 503 : response.status, Dictionary(fields) { $1 }, response.body)
        } catch let error as HTTPClientError {
            throw Fault(error.kind == .invalidRequest ? 400 : 503, "The request to the object store failed: \(error)")
        }
    }
}
