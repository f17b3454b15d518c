package import CloudBackups
import ClusterCommands
import ClusterMap
import Daemon
import Dashboard
import Diagnostics
import JSON
package import PlatformKit
import StorageWire

/// What `ringfort status`, `doctor`, `rebalance status` and `workers` report, for the cloud's administrators at `/store`.
package final class StoreAdministration: ServiceAssembly {
    package static let name = "store"

    package let catalog: [ServiceEndpoint] = []
    package let tasks: [PeriodicTask]
    package let holdings = ProjectHoldings([])
    let context: ServiceContext
    private let traffic: TrafficHistory
    /// Its own threads, because a node that is down takes seconds to time out.
    private let requests: WorkerPool
    private let auditRecords: AuditRecordHandlers
    private let commands: AdminRoutes

    /// It has no database.
    package func changeMark() -> String { "" }

    package static func state(in tables: CloudTables, stores: CloudTables.Stores?) -> [CloudBackups.Service] { [] }

    package init(_ context: ServiceContext, parts: Parts) throws {
        let traffic = TrafficHistory()
        self.context = context
        self.traffic = traffic
        requests = try parts.start("requests", pool: WorkerPool(named: "store status", threads: 2))
        auditRecords = AuditRecordHandlers(
            context, threads: try parts.start("audit searches", pool: WorkerPool(named: "audit search", threads: 2)))
        commands = try AdminRoutes(context, parts: parts)
        let sampler = Chore("traffic", everySeconds: TrafficHistory.interval) { [registry = context.proxy.registry] _ in
            traffic.add(metrics: registry.render(prefixes: ["ringfort_http_", "ringfort_device_"]))
        }
        tasks = try parts.startTasks { try [sampler].start(logger: context.logger) }
    }

    package var services: [Service] {
        let read = Rule("store:get_status") { caller, _ in caller.mayRead }
        let routes = [
            Route("GET", "/v1/status", read) { _ in Reply(200, try self.ask(self.status)) },
            Route("GET", "/v1/rebalance", read) { _ in Reply(200, try self.ask(self.rebalance)) },
            Route("GET", "/v1/workers", read) { _ in Reply(200, try self.ask(self.workers)) },
            Route("GET", "/v1/traffic", read) { _ in Reply(200, self.traffic.json) },
            Route("PUT", "/v1/workers/{node}/{name}", Rule("store:update_worker"), updateWorker),
            Route("POST", "/v1/join-tokens", Rule("store:create_join_token"), invite),
            Route("PUT", "/v1/nodes/{node}/maintenance", Rule("store:update_node"), setMaintenance),
            Route("POST", "/v1/devices/{id}/replacement", Rule("store:replace_device"), replaceDevice),
            auditRecords.route,
        ]
        var service = Service(
            name: "store", routes: routes + commands.routes, caller: context.caller, challenge: { _ in "Keystone" },
            render: { fault, title in
                [
                    "error": [
                        "code": .integer(Int(fault.status)), "title": .string(title), "message": .string(fault.message),
                    ]
                ]
            })
        service.workers = requests
        service.slowQueue = { [auditRecords, commands] route, _ in
            auditRecords.queue(for: route) ?? commands.queue(for: route)
        }
        return [service]
    }

    func ask<Result>(_ body: (ClusterClient, ClusterMap) throws -> Result) throws -> Result {
        do {
            let node = try NodeFile.read(from: context.directory)
            let client = ClusterClient(client: try NodeClient(of: context.directory), node: node)
            defer { client.client.close() }
            return try body(client, try client.map())
        } catch let error as CommandError {
            throw Fault(503, "The store did not respond.", detail: "\(error)")
        }
    }

    func status(_ client: ClusterClient, _ map: ClusterMap) throws -> JSONValue {
        let directory = context.directory
        let nodes = try NodeView.all(map, client)
        let health = context.health.report(.recent, on: map.node(context.nodeID)?.name)
        let capacity = try Capacity(map: map, nodes: nodes, calls: CallClient(client.client, in: directory))
        let devices = nodes.flatMap { view in
            map.devices(of: view.node.id).map { device -> JSONValue in
                let report = view.status?.devices.first { Int($0.device) == device.id }
                let absent: JSONValue = [
                    "id": .integer(device.id), "name": .string(device.name),
                    "state": view.status == nil ? "unreachable" : "missing",
                ]
                return (report?.json ?? absent).adding(["node": view.node.name]).merging(
                    capacity.rooms[device.id]?.json ?? [:])
            }
        }
        let states = nodes.map { view in
            view.json.adding([
                "state": view.standing == nil ? "unreachable" : view.node.stateText,
                "maintenance": view.node.isInMaintenance, "duties": Self.duties(of: view.node, health),
            ])
        }
        return [
            "health": health.findings.contains(where: \.isProblem) ? "problem" : "healthy",
            "map_version": .integer(Int(map.version)),
            "capacity": capacity.json, "nodes": .array(states), "devices": .array(devices),
            "findings": health.findings.stored, "cloud_facts": health.json["cloud_facts"] ?? .null,
            "linked_site": SiteHealth.url(in: map).map(JSONValue.string) ?? .null,
        ]
    }

    private static func duties(of node: MapNode, _ cloud: HealthReport) -> [String] {
        func isNamed(in fact: HealthReport.Fact) -> Bool {
            (cloud.facts[fact] ?? "").split(separator: ", ").contains { $0 == node.name }
        }
        let duties = [
            ("storage", node.role.hasDevices), ("S3 and Swift", node.role.hasAPI),
            ("OpenStack APIs", node.cloudDatabase != nil), ("control node", node.controlRole == .member),
            ("database primary", isNamed(in: .databasePrimary)), ("database standby", isNamed(in: .databaseStandbys)),
        ]
        return duties.filter(\.1).map(\.0)
    }

    private func rebalance(_ client: ClusterClient, _ map: ClusterMap) throws -> JSONValue {
        let report = RebalanceReport(map, statuses: try client.statuses(map), workers: try client.workers(map))
        return report.json.adding(["summary": report.summary])
    }

    private func workers(_ client: ClusterClient, _ map: ClusterMap) throws -> JSONValue {
        let reports = try client.workers(map)
        return [
            "workers": .array(map.nodes.flatMap { node in (reports[node.id] ?? []).map { $0.json(of: node.name) } })
        ]
    }

    @Sendable private func updateWorker(_ call: Call) throws -> Reply {
        let request: SetWorker
        switch (call.body.members?.count, call.body["paused"]?.bool, call.body["pace"]?.integer) {
        case (1, let isPaused?, nil): request = SetWorker(name: call["name"], change: isPaused ? .pause : .resume)
        case (1, nil, let pace?) where pace >= 0: request = SetWorker(name: call["name"], change: .pace(Int64(pace)))
        default:
            throw Fault.invalid("Send either 'paused' (true or false) or 'pace' (units per second; 0 for no limit).")
        }
        guard call["name"].utf8.count <= 64 else { throw Fault.missing("worker", call["name"]) }
        return try ask { client, map in
            guard let node = map.nodes.first(where: { $0.name == call["node"] }) else {
                throw Fault.missing("node", call["node"])
            }
            switch try client.client.ask(.setWorker(request), to: node) {
            case .workers(let reports): return Reply(200, ["workers": .array(reports.map { $0.json(of: node.name) })])
            case .failed(let failure) where failure.reason == .malformed: throw Fault(404, failure.detail)
            default: throw Fault(503, "Node \(node.name) did not respond.")
            }
        }
    }
}
