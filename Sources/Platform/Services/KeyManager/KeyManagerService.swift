package import Cryptography
package import PlatformKit
import SQL

/// OpenStack's key manager API (Barbican): secrets, containers that group them, and encryption keys.
package struct KeyManagerService: Sendable {
    package let service: Service
    /// What a project has in this service.
    package let holdings: ProjectHoldings
    package let keys: KeyStore
    package let chores: [Chore]
    package let healthChecks: [HealthCheck]
    let guardian: KeyGuardian
    private let database: Database

    /// - Parameters:
    ///   - path: that of a file, or the URL of a PostgreSQL schema.
    ///   - directory: for this node's files.
    ///   - announceKeys: tells the store that there are keys for objects.
    ///   - isAnnounced: whether the store knows that.
    package init(
        database path: String, directory: String, clusterKey: ClusterKey, copies: KeyCopies, world: World,
        users: KeyUsers, encryption: EncryptionSetting,
        announceKeys: @escaping @Sendable () throws -> Void, isAnnounced: @escaping @Sendable () -> Bool,
        caller: @escaping @Sendable (_ token: String) throws -> Caller?
    ) throws {
        let cluster = clusterKey.box(Self.keyPurpose)
        let context = Context(
            database: try Database(path: path, migrations: Schema.migrations),
            root: RootKey(cluster: cluster, directory: directory, world: world), copies: copies, world: world,
            announceKeys: announceKeys)
        let root = RootKeyRoutes(context: context)
        let reconciler = KeyReconciler(context, isAnnounced: isAnnounced)
        keys = KeyStore(context: context, reconciler: reconciler)
        let guardian = KeyGuardian(context, users: users)
        self.guardian = guardian
        let requirements = EncryptionRequirements(context: context, setting: encryption)
        healthChecks = root.healthChecks + guardian.healthChecks
        let upkeep = Chore("keys", everySeconds: 15) { goesOn in
            // An upgrade or a recovery brings keys that no request has announced.
            let query = "SELECT 1 FROM secret WHERE ifnull(key_usage, secret_type) IN ('objects', 'symmetric') LIMIT 1"
            if try context.database.read({ try $0.row(query) != nil }) { try? announceKeys() }
            let results = [
                Result { try reconciler.runIfDue() }, Result { try requirements.restoreSettings() },
                Result { try root.encryptRemainingSecrets(while: goesOn) },
            ]
            for result in results { try result.get() }
        }
        // A search for locked objects can take minutes.
        let deletion = Chore("key-deletion", everySeconds: 15) { goesOn in
            try guardian.destroyDueKeys(while: goesOn)
            try guardian.checkPendingKeys(while: goesOn)
        }
        chores = [upkeep, deletion]
        let own = [
            SecretRoutes(context: context, reconciler: reconciler).all, SecretMetadataRoutes(context: context).all,
            ContainerRoutes(context: context).all, QuotaRoutes(context: context).all,
            KeyRoutes(context: context, reconciler: reconciler, guardian: guardian).all,
            root.all, requirements.routes,
        ].flatMap { $0 }
        let sharing =
            AccessRoutes<Secret>(context: context).all + ConsumerRoutes<Secret>(context: context).all(since: 1)
            + AccessRoutes<Container>(context: context).all + ConsumerRoutes<Container>(context: context).all(since: 0)
        let orders = Route(.post, "/orders", .member("orders:post"), .errors(501)) { _ -> NoContent in
            throw Fault(501, "Orders are not supported. Run `ringfort kms create`, or store a key as a secret.")
        }
        let routes = Versions.routes + (own + sharing + [orders]).map { $0.prefixed("/v1", $0.handler) }
        var service = Service(
            name: "key-manager", routes: routes, dialect: Dialect { $0.toleratesSpelling = true }, caller: caller,
            challenge: { _ in "Keystone" },
            fault: { FaultView(code: Int($0.status), title: $1, description: $0.message) })
        service.owners = ResourceOwner.rows(
            in: context.database,
            [Secret.table: ["secrets", "keys", "secret_ref"], Container.table: ["containers"]],
            and: ["project-quotas": .project, "project-encryption": .project])
        service.shared = ["secrets", "containers"]
        service.versions = Microversions(of: "key-manager", Versions.known)
        // Both can return a secret's payload.
        service.isAudited = { [changes = service.isAudited] route in
            changes(route) || route.path == "/v1/secrets/{id}" || route.path == "/v1/secrets/{id}/payload"
        }
        self.service = service
        holdings = ProjectHoldings(context.holdings.kinds + [requirements.holding])
        database = context.database
    }

    /// Changes whenever a backup is due.
    package func changeMark() throws -> String { try database.changeMark() }
}

/// The body of an error.
struct FaultView: Document {
    var code = 0
    var title = ""
    var description = ""
}
