package import Cryptography
package import PlatformKit
import SQL

/// OpenStack's key manager API (Barbican): secrets, and containers that group them.
package struct KeyManagerService: Sendable {
    package let service: Service
    /// What a project has in this service.
    package let holdings: ProjectHoldings

    /// Secrets stay as they are now, and those that only the backup has come back.
    package static let tables = ServiceTables(migrations: Schema.migrations, recovery: recovery) { merge, _ in
        for table in [Secret.table, Container.table] { try merge.unite(table) }
    }

    private static let keyPurpose = "key manager"

    private static var recovery: RecoverySteps {
        var steps = RecoverySteps(tables: ["quota", Secret.table, Container.table])
        steps.keyPurposes = [keyPurpose]
        steps.prepare = { merge, recovery in
            for var secret in try Secret.all(in: merge.rows) {
                let project = recovery.renamed[secret.projectID] ?? secret.projectID
                secret.sealedPayload = try secret.sealedPayload.map {
                    try recovery.reencrypt(
                        $0, for: keyPurpose, context: secret.sealingContext(in: secret.projectID),
                        newContext: secret.sealingContext(in: project))
                }
                try secret.update(in: merge.rows)
            }
        }
        steps.select = { try $1.count(Secret.table, as: "secrets", in: $0) }
        return steps
    }

    /// `database` is the path of a file or the URL of a PostgreSQL schema.
    package init(
        database path: String, clusterKey: ClusterKey, world: World,
        caller: @escaping @Sendable (_ token: String) throws -> Caller?
    ) throws {
        let context = Context(
            database: try Database(path: path, migrations: Schema.migrations),
            box: SealedBox(key: clusterKey.derive(Self.keyPurpose)), world: world)
        let own =
            SecretRoutes(context: context).all + SecretMetadataRoutes(context: context).all
            + ContainerRoutes(context: context).all + QuotaRoutes(context: context).all
        let sharing =
            AccessRoutes<Secret>(context: context).all + ConsumerRoutes<Secret>(context: context).all(since: 1)
            + AccessRoutes<Container>(context: context).all + ConsumerRoutes<Container>(context: context).all(since: 0)
        let orders = Route(.post, "/orders", .member("orders:post"), .errors(501)) { _ -> NoContent in
            throw Fault(501, "Orders are not supported. Generate the key yourself, and store it as a secret.")
        }
        let routes = Versions.routes + (own + sharing + [orders]).map { $0.prefixed("/v1", $0.handler) }
        var service = Service(
            name: "key-manager", routes: routes, dialect: Dialect { $0.toleratesSpelling = true }, caller: caller,
            challenge: { _ in "Keystone" },
            fault: { FaultView(code: Int($0.status), title: $1, description: $0.message) })
        service.versions = Microversions(of: "key-manager", Versions.known)
        // Both can return a secret's payload.
        service.isAudited = { [changes = service.isAudited] route in
            changes(route) || route.path == "/v1/secrets/{id}" || route.path == "/v1/secrets/{id}/payload"
        }
        self.service = service
        holdings = context.holdings
    }
}

/// The body of an error.
struct FaultView: Document {
    var code = 0
    var title = ""
    var description = ""
}

/// The tables.
enum Schema {
    static let migrations = [
        Quotas.migration,
        table(
            "secret",
            """
            secret_type TEXT NOT NULL, algorithm TEXT, bit_length INTEGER, mode TEXT, expires_at INTEGER,
            content_type TEXT, sealed_payload TEXT, metadata TEXT NOT NULL
            """) + table("container", "type TEXT NOT NULL, entries TEXT NOT NULL"),
    ]

    private static func table(_ name: String, _ columns: String) -> String {
        """
        CREATE TABLE \(name) (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, creator_id TEXT NOT NULL, name TEXT,
            created_at INTEGER NOT NULL, updated_at INTEGER NOT NULL, acl TEXT, is_private INTEGER NOT NULL,
            consumers TEXT NOT NULL, \(columns));
        CREATE INDEX \(name)_project ON \(name) (project_id, created_at);

        """
    }
}
