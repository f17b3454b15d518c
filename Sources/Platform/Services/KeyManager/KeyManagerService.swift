package import Cryptography
import JSON
package import PlatformKit
import SQL

/// OpenStack's key manager API (Barbican): secrets, and containers that group them.
package struct KeyManagerService: Sendable {
    private static let versions = Microversion(1, 0)...Microversion(1, 1)

    package let service: Service

    /// Secrets stay as they are now, and those that only the backup has come back.
    package static let tables = ServiceTables(migrations: Schema.migrations) { merge, _ in
        for table in [Secret.table, Container.table] { try merge.unite(table) }
    }

    /// `database` is the path of a file or the URL of a PostgreSQL schema.
    package init(
        database path: String, clusterKey: ClusterKey, world: World,
        caller: @escaping @Sendable (_ token: String) throws -> Caller?
    ) throws {
        let context = Context(
            database: try Database(path: path, migrations: Schema.migrations),
            box: SealedBox(key: clusterKey.derive("key manager")), world: world)
        let own =
            SecretRoutes(context: context).all + SecretMetadataRoutes(context: context).all
            + ContainerRoutes(context: context).all + SharingRoutes<Secret>(context: context).all
            + SharingRoutes<Container>(context: context).all + QuotaRoutes(context: context).all
        let orders = Route("POST", "/orders", .member("orders:post")) { _ in
            throw Fault(501, "Orders are not supported. Generate the key yourself, and store it as a secret.")
        }
        let routes = Self.discovery + (own + [orders]).map { $0.prefixed("/v1", $0.handler) }
        var service = Service(name: "key-manager", routes: routes, caller: caller, challenge: { _ in "Keystone" }) {
            ["code": .integer(Int($0.status)), "title": .string($1), "description": .string($0.message)]
        }
        service.versions = Microversions(
            of: "key-manager", Self.versions, [.adds("consumers", to: "secrets", in: Microversion(1, 1))])
        self.service = service
    }

    private static var discovery: [Route] {
        @Sendable func version(_ call: Call) -> JSONValue {
            let links: JSONValue = [["rel": "self", "href": .string("\(call.base)/v1/")]]
            guard call.header("openstack-api-version") != nil else {
                return ["id": "v1", "status": "stable", "links": links]
            }
            return [
                "id": "v1", "status": "CURRENT", "min_version": .string("\(versions.lowerBound)"),
                "max_version": .string("\(versions.upperBound)"), "links": links,
            ]
        }
        return [
            // Clients that name no microversion expect the older form.
            Route("GET", "/", .open) { call in
                let all: JSONValue = [version(call)]
                return Reply(300, ["versions": call.header("openstack-api-version") == nil ? ["values": all] : all])
            },
            Route("GET", "/v1", .open) { Reply(200, ["version": version($0)]) },
        ]
    }
}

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
