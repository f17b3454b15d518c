import Addressing
import JSON
import NIOCore
import PlatformKit
import ServiceAPI

/// The routes that count the addresses of networks.
struct IPAvailability: Sendable {
    /// Selects networks and their subnets.
    struct Filters: Query {
        @Field(.column("id")) var networkID: [NetworkID] = []
        @Field(.column("name")) var networkName: [String] = []
        @Field(.column("project_id")) var projectID: [String] = []
        @Field(.column("project_id")) var tenantID: [String] = []
        var ipVersion: Either<Int, Ignored>?
    }

    /// The sums of a network's subnets.
    struct NetworkUsage: Document {
        static let envelope = Envelope("network_ip_availability", list: "network_ip_availabilities")

        var networkID = NetworkID.blank
        var networkName = ""
        var projectID = ""
        var tenantID = ""
        var totalIPs = AddressCount()
        var usedIPs = 0
        @Field("subnet_ip_availability") var subnets: [SubnetUsage] = []
    }

    /// The addresses in a subnet's pools, and those that ports have.
    struct SubnetUsage: Document {
        var subnetID = SubnetID.blank
        var subnetName = ""
        var cidr = IPPrefix.blank
        var ipVersion = 4
        var totalIPs = AddressCount()
        var usedIPs = 0
    }

    let context: Context

    var routes: [Route] {
        [
            Route(.get, "/network-ip-availabilities", .auditor("get_network_ip_availability"), run: list),
            Route(.get, "/network-ip-availabilities/{id}", .auditor("get_network_ip_availability"), run: show),
        ]
    }

    private func list(_ call: Call, _ query: Filters) throws -> WithTotals<[NetworkUsage]> {
        let version = query.ipVersion?.first
        var filter = Page.Filter()
        filter.add(matching: query, call)
        return try context.read(call) { tx in
            let networks = try tx.all(Networks.self, where: (filter.sql + " ORDER BY created_at, id", filter.values))
            let views = try networks.map { try usage(of: $0, version: version, tx) }
            return WithTotals(view: views.filter { version == nil || !$0.subnets.isEmpty })
        }
    }

    private func show(_ call: Call) throws -> WithTotals<NetworkUsage> {
        try context.read(call) { tx in WithTotals(view: try usage(of: tx.visible(Networks.self, call.pathID()), tx)) }
    }

    private func usage(of network: NetworkView, version: Int? = nil, _ tx: Transaction) throws -> NetworkUsage {
        var sum = NetworkUsage(
            networkID: network.id, networkName: network.name, projectID: network.projectID, tenantID: network.projectID)
        for subnet in try tx.all(Subnets.self, "network_id = ?", network.id)
        where version == nil || version == subnet.ipVersion {
            var part = SubnetUsage(
                subnetID: subnet.id, subnetName: subnet.name, cidr: subnet.cidr, ipVersion: subnet.ipVersion)
            for pool in subnet.pools { part.totalIPs.value += pool.upperBound - pool.lowerBound + 1 }
            part.usedIPs = try tx.count("allocation", "subnet_id = ?", subnet.id)
            // The subnets of a network overlap neither each other nor the reserved ranges, so their sum fits.
            sum.totalIPs.value += part.totalIPs.value
            sum.usedIPs += part.usedIPs
            sum.subnets.append(part)
        }
        return sum
    }
}

/// A number of addresses. It is a string until `WithTotals` sends it, since an `Int` cannot hold the size of a /64.
struct AddressCount {
    var value: UInt128 = 0
}

extension AddressCount: FieldValue {
    static var schema: JSONSchema { .integer }
    static var blank: Self { Self() }

    init(json: JSONValue, _ coding: Coding) throws {
        guard let number = UInt128(json.string ?? json.text) else { throw InvalidField(json, isNot: "a count") }
        value = number
    }

    func json(_ coding: Coding) -> JSONValue { .string("\(value)") }
}

/// Sends a view with each `total_ips` as an integer.
private struct WithTotals<View: FieldValue>: RouteOutput, Sendable {
    let view: View

    static func bodySchema(in envelope: Envelope?) -> JSONSchema { View.bodySchema(in: envelope) }

    func reply(to call: Call, status: UInt16, in envelope: Envelope?) -> Reply {
        let bytes = ByteBuffer(string: text((envelope ?? View.envelope).wrap(view.json(call.coding(.response)))))
        let stream = Reply.Stream(length: Int64(bytes.readableBytes)) { write in try write(bytes) }
        return FullResponse(stream, headers: [("Content-Type", "application/json")]).reply(
            to: call, status: status, in: nil)
    }

    private func text(_ value: JSONValue) -> String {
        if let elements = value.array { return "[" + elements.map(text).joined(separator: ", ") + "]" }
        guard let members = value.members else { return value.text }
        let pairs = members.map { member in
            let digits = member.name == "total_ips" ? member.value.string : nil
            return "\(JSONValue.string(member.name).text): \(digits ?? text(member.value))"
        }
        return "{" + pairs.joined(separator: ", ") + "}"
    }
}
