import Hypervisor
import JSON
import PlatformKit
import SQL
import ServiceAPI
import Testing

@testable import Compute

/// Which hosts the scheduler chooses, and what it says when there is none.
final class SchedulerTests {
    /// More than the scheduler asks placement for at first. `h0` is the smallest, and all are larger than `a` and `b`.
    private static let hosts = (0..<Scheduler.shortList + 2).map { "h\($0)" }

    private let cloud: SimulatedCloud
    private let context: Compute.Context
    private var server: Server

    init() throws {
        cloud = try SimulatedCloud(seed: 1)
        context = try #require(cloud.node.run).compute.context
        let flavor = try #require(try context.read { try Flavor.find(FlavorID("1"), in: $0) })
        server = Server(
            projectID: SimulatedCloud.project, userID: "user", name: "server", flavor: flavor, flavorID: flavor.id,
            cores: flavor.vcpus, ram: flavor.ram)
        for (index, name) in Self.hosts.enumerated() {
            var resources = cloud.node.host.resources()
            resources.memoryMiB += (index + 1) * 1024
            try HostControl(context: context, name: name, nodeID: name, ipAddress: name).register(resources)
        }
    }

    deinit { cloud.close() }

    private func rank(requested: String? = nil, excluded: String? = nil) throws -> [String] {
        try Scheduler(
            context: context, placement: context.placement(""), server: server, flavor: server.flavor,
            requested: requested, excluded: excluded
        ).rank().map(\.name)
    }

    private func refusal() -> String? { #expect(throws: Fault.self) { try self.rank() }?.message }

    private func aggregate(_ hosts: [String], _ metadata: [String: String]) throws {
        try context.write { change in
            let id = change.newID()
            try Aggregate(id: AggregateID(id), number: 1, name: id, hosts: hosts, metadata: metadata, createdAt: 0)
                .insert(
                    in: change.rows)
        }
    }

    @Test func theEmptiestAllowedHostComesFirst() throws {
        let best = Array(Self.hosts.reversed())
        #expect(try rank().prefix(3) == best.prefix(3))
        #expect(try rank(excluded: best[0]).first == best[1])
        try cloud.force(best[0], down: true)
        #expect(try rank().first == best[1])
        #expect(try rank(requested: "a") == ["a"])
    }

    @Test func hostsBeyondTheShortListAreFound() throws {
        try aggregate(["a", "h0"], [Aggregate.zoneKey: "small"])
        server.requestedZone = "small"
        #expect(try rank() == ["h0", "a"])
    }

    @Test func aggregatesReserveHostsForFlavorsAndProjects() throws {
        try aggregate(["a", "b"], ["disk": "hdd, ssd"])
        try aggregate(["b"], ["filter_tenant_id": "other"])
        server.flavor.specs = ["aggregate_instance_extra_specs:disk": "ssd"]
        #expect(try rank() == ["a"])
        try aggregate(["a"], ["filter_tenant_id2": "other"])
        #expect(refusal() == "No valid host was found: the remaining hosts are reserved for other projects.")
    }

    @Test func aGroupPrevailsOverFreeMemory() throws {
        for policy in ["soft-affinity", "affinity", "anti-affinity"] {
            let fields: JSONValue = ["name": "group", "policy": .string(policy)]
            server.groupID = ServerGroupID(try cloud.create("compute", "v2.1/os-server-groups", "server_group", fields))
            var member = server
            member.id = ServerID(policy)
            member.host = policy == "anti-affinity" ? Self.hosts.last : "a"
            try context.write { try member.insert(in: $0.rows) }
            let ranked = try rank()
            switch policy {
            case "affinity": #expect(ranked == ["a"])
            case "soft-affinity": #expect(ranked.first == "a" && ranked.count > 1)
            default: #expect(ranked.first == Self.hosts.dropLast().last)
            }
        }
    }

    @Test func aRefusalNamesTheConstraint() throws {
        server.flavor.specs = ["resources:VCPU": "1000"]
        #expect(refusal()?.contains("host has 1000 VCPU free") == true)
        server.flavor.specs = ["trait:HW_CPU_X86_AVX": "required"]
        #expect(refusal() == "No valid host was found: no remaining host has the trait HW_CPU_X86_AVX.")
    }
}
