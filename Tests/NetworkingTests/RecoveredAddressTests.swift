import Cryptography
import Foundation
import JSON
import PlatformKit
import SQL
import TestDatabases
import Testing

@testable import Networking

/// The recovery of a lost cloud into one that is on the same physical network.
@Suite(.enabled(if: TestDatabase.server == nil, "A recovery merges files."))
struct RecoveredAddressTests {
    private static let address = "203.0.113.50"

    /// Adds a port at `address`, and a load balancer whose member it is. Returns their ids.
    private func balancedPort(in cloud: TranslatedCloud) throws -> (port: String, member: String) {
        let lan = try cloud.network(
            "203.0.113.0/24", ["provider:network_type": "flat", "provider:physical_network": "lan"])
        let port = try cloud.port(on: lan.id, at: Self.address)
        let balancer = try cloud.create(
            "lbaas/loadbalancers", ["vip_subnet_id": .string(lan.subnet), "provider": "ovn"])
        let pool = try cloud.create(
            "lbaas/pools", ["loadbalancer_id": .string(balancer), "protocol": "TCP", "lb_algorithm": "SOURCE_IP_PORT"])
        let member: JSONValue = ["address": .string(Self.address), "protocol_port": 80]
        return (port, try cloud.create("lbaas/pools/\(pool)/members", member))
    }

    private func copy(_ cloud: TranslatedCloud) throws -> TestDatabase {
        let copy = TestDatabase()
        for suffix in ["", "-wal"] {
            try FileManager.default.copyItem(atPath: cloud.file.path + suffix, toPath: copy.path + suffix)
        }
        return copy
    }

    @Test func aMemberFollowsItsPortToAnotherAddress() throws {
        let (lost, new) = (try TranslatedCloud(seed: 1), try TranslatedCloud(seed: 2))
        let (recovered, present) = (try balancedPort(in: lost), try balancedPort(in: new))
        let files = [try copy(lost), try copy(new)]
        defer { withExtendedLifetime(files) {} }
        let merge = try TableMerge(backup: files[0].path, present: files[1].path, migrations: Schema.migrations)
        let recovery = Recovery(Recovery.Request(), clusterKey: ClusterKey(secret: [1]), world: .system())
        let steps = NetworkRecovery.steps
        try steps.prepare(merge, recovery)
        try recovery.applyRenames(to: steps.tables, in: merge)
        try steps.select(merge, recovery)
        for table in steps.tables { try merge.take(table) }
        try steps.finish(merge, recovery)

        func address(ofMember id: String) throws -> String? {
            try merge.texts("SELECT address FROM main.member WHERE id = ?", [.text(id)]).first
        }
        let moved = try #require(try address(ofMember: recovered.member))
        #expect(moved != Self.address)
        #expect(recovery.plan.notes.filter { $0.id == recovered.port }.map(\.detail) == ["has the address \(moved)"])
        #expect(try address(ofMember: present.member) == Self.address)
    }
}
