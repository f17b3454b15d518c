import BlockStorage
import CloudBackups
import Compute
import Images
import KeyManager
import LocalNode
import PlatformKit
import SQL
import Testing

/// What `cloud restore` and a rollback keep of the present rows.
struct RestoreRuleTests {
    /// By service: the tables that its `merge` takes from the present or unites with it, and those that go back.
    ///
    /// A new table goes back unless `merge` says otherwise. If it grants access, it also needs a `RevocationRule`.
    private static let decided: [String: (merged: String, goBack: String)] = [
        "stacks": ("stack definition resource event hook signal accepted_resource loose_trust lease outbox", ""),
        "databases": (
            "datastore datastore_version configuration_group instance backup archive authority workflow lease outbox",
            "quota"
        ),
        "compute": (
            """
            server server_action server_migration console_token compute_host server_group schedule schedule_run \
            host_vote counter workflow lease outbox
            """, "flavor flavor_access key_pair host_aggregate quota"
        ),
        "placement": ("custom_name consumer allocation provider provider_changes", ""),
        "volumes": (
            """
            volume attachment transfer snapshot backup restore_point volume_type type_access qos_spec backup_target \
            host_service rewind_history archive_damage pending_deletion volume_key used_policy detachment message \
            image_base server_window garbage archive_lock trash workflow lease outbox
            """, "default_type quota"
        ),
        "networks": (
            "agent balancer_process listener_traffic pending lease outbox",
            """
            network subnet port subnetpool address_scope router floatingip port_forwarding security_group \
            security_group_rule default_security_group_rule address_group rbac_policy qos_policy bandwidth_limit_rule \
            dscp_marking_rule trunk loadbalancer listener pool member healthmonitor l7policy l7rule allocation link quota
            """
        ),
        "secrets": ("secret container storage_key destroyed_key", "quota"),
        "metering": (
            """
            alarm alarm_change delivery resource usage_span tally revision metric batch chunk policy policy_rule \
            resource_type garbage seen_event counter job_round lease
            """, ""
        ),
        "events": ("backlog lease", ""),
        "images": (
            "image property tag member location task trash leftover workflow lease unsent_event",
            "namespace definition stock"
        ),
        "identity": (
            "shared_key database_owner service endpoint own_service revocation deleted_project unsent_event",
            """
            project user user_group role implied_role assignment registered_limit password_rule identity_provider \
            mapping consumer region project_tag project_limit credential application_credential trust oauth_token \
            domain_option configured_domain membership expiring_membership old_password failure access_rule \
            federated_user application_credential_role application_credential_rule trust_role oauth_token_role \
            federation_protocol openid_client policy endpoint_group service_provider policy_association \
            project_endpoint project_endpoint_group
            """
        ),
    ]

    @Test(arguments: StateDeclarationTests.services.keys.sorted())
    func aRestoreKnowsEveryTable(_ name: String) throws {
        let (service, tables) = (try #require(StateDeclarationTests.services[name]), try #require(Self.decided[name]))
        let listed = "\(tables.merged) \(tables.goBack)".split(separator: " ").map { String($0) }
        #expect(listed.sorted() == service.state.flatMap(\.names).sorted())
    }

    /// It describes the backups, so it is in none. A restore raises it, and a new cloud starts its own.
    @Test func theDatabaseOfTheSequenceHasNothingElse() throws {
        let scratch = try Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let merge = try TableMerge(
            backup: scratch.directory.file("old.db"), present: scratch.directory.file("new.db"),
            migrations: DatabaseSequence.migrations)
        #expect(try merge.tables() == ["newest_backup"])
    }

    /// Runs a service's rules alone, as a rollback does. Returns the kinds that are kept, and the texts of a query.
    private func rollBack(
        _ tables: ServiceTables, _ step: ServiceTables.Step, rows: [String], changes: [String], lifts: Bool = false,
        query: String
    ) throws -> (kept: [String], texts: [String]) {
        let scratch = try Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let files = ["old.db", "new.db"].map { scratch.directory.file($0) }
        for (file, statements) in zip(files, [rows, rows + changes]) {
            try Database(path: file, migrations: tables.migrations).write { connection in
                for statement in statements { try connection.run(statement) }
            }
        }
        let merge = try TableMerge(backup: files[0], present: files[1], migrations: tables.migrations)
        let restoration = Restoration(now: 0)
        restoration.liftsRevocations = lifts
        try step(merge, restoration)
        _ = try merge.finish()
        return (restoration.revocations.filter { $0.outcome == .kept }.map(\.kind), try merge.texts(query))
    }

    @Test(arguments: [false, true]) func accessToAFlavorStaysRemoved(lifts: Bool) throws {
        let result = try rollBack(
            ComputeService.tables, ComputeService.revocations,
            rows: ["INSERT INTO flavor_access VALUES ('1', 'gone'), ('1', 'stays'), ('2', 'with its flavor')"],
            changes: ["DELETE FROM flavor_access WHERE project_id <> 'stays'", "DELETE FROM flavor WHERE id = '2'"],
            lifts: lifts, query: "SELECT project_id FROM flavor_access ORDER BY 1")
        #expect(result.kept == (lifts ? [] : ["removed flavor access"]))
        #expect(result.texts == (lifts ? ["gone"] : []) + ["stays", "with its flavor"])
    }

    @Test func volumeTypesStayPrivateAndEncryptedAndTransfersEnded() throws {
        let result = try rollBack(
            BlockStorageService.tables(stores: { [:] }), BlockStorageService.revocations,
            rows: [
                "INSERT INTO volume_type (id, name, is_public, specs, created_at) VALUES ('t', 't', 1, '{}', 0)",
                "INSERT INTO type_access VALUES ('t', 'p')",
                """
                INSERT INTO volume
                    (id, project_id, user_id, size, status, type_id, bootable, metadata, image_metadata, created_at)
                VALUES ('v', 'p', 'u', 1, 'awaiting-transfer', 't', 0, '{}', '{}', 0)
                """, "INSERT INTO transfer VALUES ('offer', 'p', NULL, 'v', 'hash', 0, 0)",
            ],
            changes: [
                "UPDATE volume_type SET is_public = 0, encryption = 'luks' WHERE id = 't'", "DELETE FROM type_access",
                "INSERT INTO default_type VALUES ('p', 't')", "DELETE FROM transfer",
            ],
            query: """
                SELECT encryption || is_public FROM volume_type JOIN default_type ON id = type_id
                UNION ALL SELECT status FROM volume UNION ALL SELECT id FROM transfer
                UNION ALL SELECT project_id FROM type_access
                """)
        #expect(result.kept.count == 5)
        #expect(result.texts == ["luks0", "available"])
    }

    @Test func anImageStaysPrivateAndHeld() throws {
        let result = try rollBack(
            ImagesService.tables, ImagesService.revocations,
            rows: [
                """
                INSERT INTO image (id, status, visibility, min_disk, min_ram, protected, os_hidden, created_at, updated_at)
                VALUES ('i', 'active', 'public', 0, 0, 0, 0, 0, 0)
                """, "INSERT INTO member VALUES ('i', 'p', 'accepted', 0, 0)",
            ],
            changes: [
                "DELETE FROM member", "UPDATE image SET status = 'deactivated', is_held = 1, visibility = 'private'",
            ], lifts: true,
            query: "SELECT status || is_held || visibility FROM image UNION ALL SELECT member_id FROM member")
        #expect(result.kept == ["removed image member", "changed image access", "deactivated image"])
        #expect(result.texts == ["deactivated1private"])
    }

    @Test func keysStayDisabledOrDestroyedAndEncryptionRequired() throws {
        let secrets = ["a", "b"].map { id in
            """
            INSERT INTO secret
                (id, project_id, creator_id, created_at, updated_at, is_private, consumers, secret_type, metadata, acl)
            VALUES ('\(id)', 'p', 'u', 0, 0, 0, '[]', 'opaque', '{}', 'ann')
            """
        }
        let result = try rollBack(
            KeyManagerService.tables, KeyManagerService.revocations, rows: secrets,
            changes: [
                "UPDATE secret SET is_disabled = 1, delete_at = 9, acl = 'bob'", "DELETE FROM secret WHERE id = 'b'",
                "INSERT INTO destroyed_key VALUES ('b', '')", "INSERT INTO quota VALUES ('p', 'plaintext', 0)",
            ], lifts: true,
            query: """
                SELECT id || is_disabled || delete_at || acl FROM secret UNION ALL SELECT id FROM destroyed_key
                UNION ALL SELECT resource FROM quota
                """)
        #expect(
            result.kept == [
                "disabled key", "key pending deletion", "destroyed key", "changed ACL", "required encryption",
            ])
        #expect(result.texts == ["a19bob", "b", "plaintext"])
    }
}
