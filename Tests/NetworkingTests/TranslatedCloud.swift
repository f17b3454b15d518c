import JSON
import Logging
import OVSDB
import PlatformKit
import ServiceAPI
import TestDatabases
import TestRun
import TestWorld
import Testing

@testable import Networking

/// The networking service without OVN: requests go in, and the rows that OVN should have come out.
final class TranslatedCloud {
    let time: SimulatedTime
    let file = TestDatabase()
    let service: NetworkingService
    private let networking, balancing: LocalService

    init(seed: UInt64 = TestRun.seed) throws {
        time = SimulatedTime(seed: seed)
        service = try NetworkingService(
            database: file.path, nodeID: "node", hostName: "host", world: SimulatedProcess(time).makeWorld(),
            logger: Logger(label: "test"))
        let services = service.services { _ in nil }
        networking = LocalService(services[0]) { _ in }
        balancing = LocalService(services[1]) { _ in }
    }

    deinit { service.close() }

    /// Paths that begin with `lbaas` go to the load balancer API.
    @discardableResult
    func send(_ method: String, _ path: String, _ body: JSONValue = .null, query: [(name: String, value: String)] = [])
        throws -> JSONValue
    {
        let named = Caller.Named(id: "project", name: "project")
        let caller = Caller(user: named, domain: named, scope: .project(named, domain: named), roles: ["admin"])
        let reply = try (path.hasPrefix("lbaas") ? balancing : networking).send(
            method, ["v2.0"] + path.split(separator: "/").map { String($0) }, query: query, body: body, as: caller,
            requestID: "request", isByService: false)
        return reply.body ?? .null
    }

    /// Creates a resource in a collection such as `security-groups`, and returns its id.
    @discardableResult
    func create(_ path: String, _ fields: JSONValue) throws -> String {
        let name = Self.member(of: path.split(separator: "/").last ?? "")
        return try #require(send("POST", path, .object([JSONMember(name, fields)]))[name]?["id"]?.string)
    }

    func update(_ path: String, _ id: String, _ fields: JSONValue) throws {
        let name = Self.member(of: path.split(separator: "/").last ?? "")
        try send("PUT", "\(path)/\(id)", .object([JSONMember(name, fields)]))
    }

    private static func member(of collection: Substring) -> String {
        String(collection.dropLast()).replacing("-", with: "_")
    }

    /// A network with one IPv4 subnet.
    func network(_ cidr: String, _ fields: JSONValue = [:]) throws -> (id: String, subnet: String) {
        let id = try create("networks", fields)
        return (id, try create("subnets", ["network_id": .string(id), "cidr": .string(cidr), "ip_version": 4]))
    }

    func port(on network: String, at address: String, _ fields: JSONValue = [:]) throws -> String {
        let own: JSONValue = ["network_id": .string(network), "fixed_ips": [["ip_address": .string(address)]]]
        return try create("ports", own.with(fields.members ?? []))
    }

    /// A router between a subnet and a new external network, 203.0.113.0/24, on which it has the address .2.
    func router(for subnet: String) throws -> (id: String, external: String) {
        let external = try network(
            "203.0.113.0/24",
            ["router:external": true, "provider:network_type": "flat", "provider:physical_network": "public"])
        let gateway: JSONValue = [
            "network_id": .string(external.id), "external_fixed_ips": [["ip_address": "203.0.113.2"]],
        ]
        let id = try create("routers", ["external_gateway_info": gateway])
        try send("PUT", "routers/\(id)/add_router_interface", ["subnet_id": .string(subnet)])
        return (id, external.id)
    }

    func rows(_ unit: Unit, _ id: String) throws -> [DesiredRow] {
        try service.context.read { try Reconciler.rows(of: Owner(unit, id), $0) }
    }

    /// The first row of a resource in a table.
    func row(_ unit: Unit, _ id: String, in table: Table) throws -> DesiredRow {
        try #require(rows(unit, id).first { $0.key.table == table })
    }

    /// The operating statuses of a load balancer and its parts by id, given the health of members by address.
    func statuses(of balancer: String, health: [String: String], ports: [String: String]) throws -> [String: String] {
        func id(of part: some OctaviaResource) -> String { part.id.text }
        let probes = ports.compactMap { address, port in
            health[address].map {
                (BalancerTranslation.Probe(port: port, address: address, protocolPort: 8080, transport: "tcp"), $0)
            }
        }
        return try service.context.read { tx in
            let health = Dictionary(uniqueKeysWithValues: probes)
            let found = try BalancerTranslation(tx.get(LoadBalancer.self, ResourceID(balancer)), health: health, tx)
                .statuses()
            var statuses: [String: String] = [:]
            for (part, status) in found { statuses[id(of: part)] = status.rawValue }
            return statuses
        }
    }

    /// The reconciler's assumptions: every row has one owner and only columns that the service owns, and refers only
    /// to rows of its own owner or of an earlier unit.
    func checkConsistency() throws {
        var known = Set(SecurityTranslation.defaults.map(\.key))
        for unit in Unit.allCases where unit != .defaults {
            let ids = try service.context.read { try $0.texts("SELECT id FROM \(unit.rawValue)") }
            let earlier = known
            for id in ids {
                let rows = try rows(unit, id)
                let reachable = earlier.union(rows.map(\.key))
                for row in rows {
                    #expect(known.insert(row.key).inserted, "\(row.key) is written twice")
                    #expect(Set(row.columns.keys).union(row.references.keys).isSubset(of: row.key.table.columns))
                    #expect(reachable.isSuperset(of: row.parents.map(\.row) + row.references.values), "\(row.key)")
                    #expect(row.parents.allSatisfy { $0.row.table.memberColumns.contains($0.column) }, "\(row.key)")
                }
            }
        }
    }
}

extension DesiredRow {
    /// One entry of a column that is a map of strings.
    subscript(column: String, key: String) -> String? {
        guard case .string(let text)? = columns[column]?.pairs[.string(key)] else { return nil }
        return text
    }

    var parentKeys: Set<RowKey> { Set(parents.map(\.row)) }
}
