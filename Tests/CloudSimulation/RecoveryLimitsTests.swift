import BlockStorage
import Compute
import Cryptography
import Databases
import Glibc
import Images
import JSON
import Orchestration
import PlatformKit
import SQL
import ServiceAPI
import Testing

@testable import Identity
@testable import KeyManager
@testable import Networking

/// What a recovery leaves out: contacts in a drill, other projects, and revocations.
@Suite final class RecoveryLimitsTests {
    private static let identity = IdentityService.tables(secrets: "/nonexistent")
    private var files: [String] = []
    private var request = Recovery.Request()

    deinit {
        for file in files { for suffix in ["", "-wal", "-shm", "-journal"] { unlink(file + suffix) } }
    }

    private func makeMerge(_ tables: ServiceTables) throws -> TableMerge {
        let name = "/tmp/ringfort_test_\(getpid())_\(UInt64.random(in: .min ... .max))"
        files += [name + ".lost", name + ".present"]
        return try TableMerge(backup: name + ".lost", present: name + ".present", migrations: tables.migrations)
    }

    private func makeRecovery() -> Recovery { Recovery(request, clusterKey: ClusterKey(secret: [1]), world: .system()) }

    /// Adds a row to `main` or `present`. Other required columns get 0, or a text of their own.
    private func add(_ table: String, to copy: String = "main", _ given: [String: String], _ merge: TableMerge) throws {
        var values = given.mapValues { SQLValue.text($0) }
        let query = "SELECT name, type FROM pragma_table_info(?) WHERE \"notnull\" = 1 AND dflt_value IS NULL"
        for column in try merge.rows.rows(query, [.text(table)]) {
            guard let name = column.text("name"), values[name] == nil else { continue }
            values[name] = column.text("type") == "INTEGER" ? .integer(0) : .text("\(given["id"] ?? "") \(name)")
        }
        let pairs = Array(values)
        let names = pairs.map(\.key).joined(separator: ", ")
        let marks = pairs.map { _ in "?" }.joined(separator: ", ")
        try merge.rows.run("INSERT INTO \(copy).\(table) (\(names)) VALUES (\(marks))", pairs.map(\.value))
    }

    private func ids(_ rows: String, _ merge: TableMerge) throws -> [String] {
        try merge.texts("SELECT id FROM main.\(rows) ORDER BY id")
    }

    // MARK: Contacts

    /// The recovered columns whose names suggest an address, by what keeps a drill from contacting it.
    private static let addresses: [String: [String]] = [
        "--contact": [
            "storage_key.vault", "domain_option.value", "identity_provider.remote_ids", "openid_client.dashboards",
        ],
        "the networks are isolated": [
            "subnet.dns_nameservers", "subnet.host_routes", "healthmonitor.url_path", "member.address",
            "member.monitor_address",
        ],
        "schedules are paused, and only the target's backups are kept": [
            "schedule.target", "backup.archive", "restore_point.archive", "pending_deletion.archive",
        ],
        "only shown, or sent to clients": [
            "user.email", "property.value", "l7policy.redirect_url", "listener.default_tls_container_ref",
            "listener.client_ca_tls_container_ref", "listener.client_crl_container_ref", "listener.sni_container_refs",
            "pool.tls_container_ref", "pool.ca_tls_container_ref", "pool.crl_container_ref", "endpoint.url",
            "endpoint.usual_url", "service_provider.auth_url", "service_provider.sp_url",
        ],
        "cleared, or no address of a server": [
            "server.host", "server.other_host", "server.same_host", "server.different_host", "attachment.host_name",
            "server_group.max_per_host", "port.binding_host_id", "port.inactive_host", "link.target",
            "rbac_policy.target_tenant", "assignment.target_id", "assignment.target_kind", "password_rule.value",
            "l7rule.value", "federation_protocol.remote_id_attribute", "image.os_hash_value",
            "policy_association.endpoint_id", "project_endpoint.endpoint_id",
        ],
    ]

    @Test func everyRecoveredAddressIsKnown() throws {
        let words: Set<String> = [
            "url", "urls", "uri", "endpoint", "host", "email", "vault", "ref", "refs", "archive", "target", "value",
            "nameservers", "dashboards", "webhook",
        ]
        let names: Set<String> = ["remote_ids", "remote_id_attribute", "monitor_address", "address"]
        let services: [ServiceTables] = [
            OrchestrationService.tables, DatabaseService.tables, ComputeService.tables,
            BlockStorageService.tables(stores: { [:] }), NetworkingService.tables, KeyManagerService.tables,
            ImagesService.tables, Self.identity,
        ]
        var found: Set<String> = []
        for service in services {
            let merge = try makeMerge(service)
            for table in service.recovery?.tables ?? [] where table != "allocation" {
                for column in try merge.texts("SELECT name FROM pragma_table_info(?)", [.text(table)]) {
                    let parts = column.split(separator: "_").map { String($0) }
                    if names.contains(column) || !words.isDisjoint(with: parts) { found.insert("\(table).\(column)") }
                }
            }
        }
        #expect(found.contains("storage_key.vault"))
        #expect(found.subtracting(Self.addresses.values.joined()).sorted() == [])
    }

    @Test(arguments: [[], ["directory"], ["identity-provider"]] as [[String]])
    func aDrillContactsOnlyWhatItIsToldTo(contacts: [String]) throws {
        request.isDrill = true
        request.contacts = Set(contacts)
        let merge = try makeMerge(Self.identity)
        try add("project", ["id": "corp"], merge)
        try add("configured_domain", ["domain_id": "corp", "has_directory": "1"], merge)
        try add("identity_provider", ["id": "sso", "enabled": "1"], merge)
        let recovery = makeRecovery()
        try IdentityRecovery.isolate(merge, recovery)
        let active = """
            SELECT 'directory' FROM configured_domain WHERE has_directory = 1
            UNION SELECT 'identity-provider' FROM identity_provider WHERE enabled = 1
            """
        #expect(try merge.texts(active) == contacts)
        #expect(recovery.plan.notes.count == 2 - contacts.count)
    }

    @Test(arguments: [false, true]) func anUnavailableVaultIsNotTheRootKey(isDrill: Bool) throws {
        request.isDrill = isDrill
        let (merge, recovery) = (try makeMerge(KeyManagerService.tables), makeRecovery())
        var settings = RootKeyRequest()
        // The client refuses this address before it connects.
        settings.transit = TransitKey { transit in
            transit.url = "no address"
            transit.key = "ringfort"
        }
        settings.token = "token"
        let vault = try recovery.box(for: KeyManagerService.keyPurpose).encrypt(settings.stored.encoded, context: "k")
        try StorageKey(id: ResourceID("k"), isCurrent: true, vault: vault, wrapped: "vault:v1:x").insert(in: merge.rows)
        try add("secret", ["id": "password", "sealed_payload": "k:x"], merge)
        try add("secret", ["id": "other", "sealed_payload": "x"], merge)
        try KeyRecovery(merge: merge, recovery: recovery).checkVaults()
        let key = try #require(try StorageKey.all(in: merge.rows).first)
        #expect(!key.isCurrent && key.wrapped == "vault:v1:x")
        #expect(key.vault == (isDrill ? nil : vault))
        #expect(recovery.plan.notes.map(\.kind) == ["Vault", "secret"])
    }

    // MARK: Revocations

    @Test(arguments: [false, true]) func laterRevocationsOfUsersHoldUnlessTheyAreLifted(lifts: Bool) throws {
        request.liftsRevocations = lifts
        let (merge, recovery) = (try makeMerge(Self.identity), makeRecovery())
        try add("project", ["id": "deleted"], merge)
        for (copy, password) in [("main", "old"), ("present", "new")] {
            try add("project", to: copy, ["id": "shop"], merge)
            try add("user", to: copy, ["id": "ann", "enabled": "1", "password": password], merge)
            try add("user", to: copy, ["id": "bob", "enabled": copy == "main" ? "1" : "0", "password": "same"], merge)
        }
        try add("user", ["id": "eve", "enabled": "1"], merge)
        try add("role", ["id": "member"], merge)
        for project in ["shop", "deleted"] {
            try add("credential", ["id": project, "user_id": "ann", "project_id": project], merge)
            try add("assignment", ["actor_id": "ann", "target_id": project, "role_id": "member"], merge)
        }
        try IdentityRecovery.applyLaterRevocations(merge, recovery)
        let projects = lifts ? ["deleted", "shop"] : ["deleted"]
        #expect(try ids("user WHERE enabled = 1", merge) == (lifts ? ["ann", "bob", "eve"] : ["ann"]))
        #expect(try ids("user WHERE password IS NOT NULL", merge) == (lifts ? ["ann", "bob"] : ["bob"]))
        #expect(try ids("credential", merge) == projects)
        #expect(try merge.texts("SELECT target_id FROM assignment ORDER BY 1") == projects)
        #expect(recovery.plan.notes.map(\.id).sorted() == ["ann", "ann", "ann", "bob", "eve"])
    }

    @Test func aHashThatWasEncryptedLaterIsTheSamePassword() throws {
        let (merge, recovery) = (try makeMerge(Self.identity), makeRecovery())
        for (id, set) in [("same", "1"), ("changed", "2")] {
            try add("user", ["id": id, "enabled": "1", "password": "$scrypt$", "password_set": "1"], merge)
            try add("user", to: "present", ["id": id, "enabled": "1", "password": "gAAAA", "password_set": set], merge)
        }
        try IdentityRecovery.applyLaterRevocations(merge, recovery)
        #expect(try ids("user WHERE password IS NOT NULL", merge) == ["same"])
    }

    @Test func theKeyOfAVolumeThatWasDeletedLaterIsNotRevoked() throws {
        let (merge, recovery) = (try makeMerge(KeyManagerService.tables), makeRecovery())
        for id in ["disabled", "pending", "released", "destroyed"] {
            try add("secret", ["id": id, "key_usage": id == "destroyed" ? "objects" : "volume"], merge)
        }
        try add("secret", to: "present", ["id": "disabled", "is_disabled": "1"], merge)
        try add("secret", to: "present", ["id": "pending", "delete_at": "1"], merge)
        try add("secret", to: "present", ["id": "released", "delete_at": "1", "is_released": "1"], merge)
        try add("destroyed_key", to: "present", ["id": "destroyed"], merge)
        try KeyRecovery(merge: merge, recovery: recovery).applyLaterRevocations()
        #expect(
            recovery.revokedKeys == ["disabled": "disabled", "pending": "pending deletion", "destroyed": "destroyed"])
        #expect(try ids("secret WHERE is_disabled = 0", merge) == ["released"])
        #expect(recovery.plan.notes.count == 3)
    }

    @Test(arguments: [false, true]) func aLaterCopyOnlyNarrowsFirewalls(lifts: Bool) throws {
        request.liftsRevocations = lifts
        let (merge, recovery) = (try makeMerge(NetworkingService.tables), makeRecovery())
        for (copy, addresses) in [("main", "office"), ("present", "intruder")] {
            try add("security_group", to: copy, ["id": "web"], merge)
            try add("address_group", to: copy, ["id": "staff", "addresses": addresses], merge)
        }
        try add("security_group_rule", ["id": "ssh", "security_group_id": "web"], merge)
        try NetworkingService.tables.recovery?.revoke?(merge, recovery)
        #expect(try ids("security_group_rule", merge) == (lifts ? ["ssh"] : []))
        #expect(try merge.texts("SELECT addresses FROM main.address_group") == ["office"])
        #expect(recovery.plan.notes.map(\.id) == ["ssh", "staff"])
    }

    // MARK: Projects

    @Test func aDrillOfAProjectHasItsUsersAndTheOwnersOfWhatItNeeds() throws {
        request.projects = ["shop"]
        let (merge, recovery) = (try makeMerge(Self.identity), makeRecovery())
        recovery.owners = ["network"]
        for id in ["parent", "network", "other"] { try add("project", ["id": id], merge) }
        try add("project", ["id": "shop", "parent_id": "parent"], merge)
        for id in ["ann", "bob", "boss", "eve"] { try add("user", ["id": id], merge) }
        try add("user_group", ["id": "staff"], merge)
        try add("membership", ["user_id": "bob", "group_id": "staff"], merge)
        for (actor, target) in [("ann", "shop"), ("staff", "shop"), ("eve", "other"), ("eve", "parent")] {
            try add("assignment", ["actor_id": actor, "target_id": target], merge)
        }
        try add("assignment", ["actor_id": "boss", "target_id": "parent", "is_inherited": "1"], merge)
        for id in ["shop", "other"] { try add("credential", ["id": id, "user_id": "ann", "project_id": id], merge) }
        try add("credential", ["id": "totp", "user_id": "ann"], merge)
        try IdentityRecovery.dropOtherUsers(merge, recovery)
        try IdentityRecovery.dropOtherProjects(merge, recovery)
        #expect(try ids("user", merge) == ["ann", "bob", "boss"])
        #expect(try ids("project", merge) == ["network", "parent", "shop"])
        #expect(try ids("credential", merge) == ["shop", "totp"])
    }

    @Test func aDrillOfAProjectHasTheOwnersOfItsServersImages() throws {
        request.projects = ["shop"]
        let (merge, recovery) = (try makeMerge(ImagesService.tables), makeRecovery())
        for id in ["used", "unused"] { try add("image", ["id": id, "owner": "\(id) owner"], merge) }
        recovery.useImages(["used"])
        try ImagesService.tables.recovery?.select(merge, recovery)
        #expect(recovery.owners == ["used owner"])
    }

    @Test func aDrillOfAProjectHasTheSharedNetworkAndItsWayOut() throws {
        request.projects = ["shop"]
        let merge = try makeMerge(NetworkingService.tables)
        for id in ["public", "shared", "unused"] { try add("network", ["id": id], merge) }
        for id in ["web", "unused group"] { try add("security_group", ["id": id], merge) }
        try add("security_group_rule", ["id": "rule", "security_group_id": "web"], merge)
        try add("router", ["id": "router", "gateway_port_id": "gateway"], merge)
        try add("port", ["id": "own", "project_id": "shop", "network_id": "shared"], merge)
        try add("link", ["source_id": "own", "relation": "security_groups", "target": "web"], merge)
        try add("port", ["id": "neighbour", "network_id": "shared"], merge)
        try add("port", ["id": "gateway", "network_id": "public", "device_id": "router"], merge)
        for network in ["shared", "unused"] {
            let port = ["id": "to \(network)", "network_id": network, "device_id": "router"]
            try add("port", port.merging(["device_owner": DeviceOwner.interface]) { $1 }, merge)
        }
        let others = try NeededResources(merge: merge, recovery: makeRecovery())
            .others(in: ["network", "port", "router", "security_group", "security_group_rule"])
        #expect(others.sorted() == ["neighbour", "to unused", "unused", "unused group"])
    }
}
