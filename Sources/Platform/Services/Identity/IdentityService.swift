package import Access
import JSON
package import Logging
package import PlatformKit
import SQL
package import Throttling

/// The identity API of OpenStack (Keystone v3): users, projects, roles, tokens, the catalog.
package final class IdentityService: Sendable {
    let database: Database
    /// The events of its changes.
    package let outbox: AddedOutbox
    let authentication: Authentication
    let credentials: Credentials
    let hashes: PasswordHashes
    private let makers: CredentialMakers
    /// Seal the secrets of others in the database.
    private let secrets: FernetKeys
    private let federation: FederatedSignIn

    /// - Parameters:
    ///   - path: of the database.
    ///   - keys: of tokens.
    ///   - secrets: what the secrets of users are sealed with in the database. They are lost without it.
    ///   - ask: has identity providers answer questions.
    ///   - ledger: learns which credentials are made and used.
    ///   - storeUsers: they sign in here too.
    ///   - host: names this node in events.
    ///   - world: gives events their ids and times.
    ///   - now: seconds since 1970.
    package init(
        path: String, keys: FernetKeys, secrets: FernetKeys, ask: @escaping WebQuestion.Ask,
        ledger: CredentialLedger = CredentialLedger(),
        encryptsHashes: @escaping @Sendable () -> Bool = { true },
        storeUsers: UserDirectory? = nil, signIns: SignInThrottle? = nil, trustedNow: (@Sendable () -> Int64)? = nil,
        host: String = "local", world: World = .system(),
        now: @escaping @Sendable () -> Int64
    ) throws {
        let trustedNow = trustedNow ?? now
        database = try Database(path: path, migrations: Schema.migrations)
        outbox = AddedOutbox(of: "identity", on: host, in: database, world)
        self.secrets = secrets
        makers = CredentialMakers(ledger: ledger, now: now)
        credentials = Credentials(database: database, keys: secrets, makers: makers, storeUsers: storeUsers, now: now)
        hashes = PasswordHashes(keys: secrets, mayEncrypt: encryptsHashes, now: now)
        let throttle = signIns ?? SignInThrottle { Double(now()) }
        authentication = Authentication(
            database: database, keys: keys,
            passwords: Passwords(database: database, credentials: credentials, hashes: hashes, throttle: throttle, now: now),
            oauth: OAuthTokens(database: database, outbox: outbox, secrets: secrets, trustedNow: trustedNow, now: now),
            directories: Directories(database: database, secrets: secrets, now: now),
            storeUsers: StoreUsers(storeUsers, database: database, throttle: throttle, now: now),
            ledger: ledger, trustedNow: trustedNow)
        federation = FederatedSignIn(
            authentication: authentication, secrets: secrets, providers: OpenIDProviders(ask: ask, now: now))
    }

    /// Brings what is in a file to a new schema on a PostgreSQL server; see `Database`.
    package static func move(from path: String, to address: String) throws {
        try Database.move(from: path, to: address, migrations: Schema.migrations)
    }

    /// What listens for requests.
    package var service: Service {
        var service = Service(
            name: "identity", routes: routes, caller: { [authentication] in try authentication.caller($0) },
            challenge: { "Keystone uri=\"\($0)\"" }
        ) {
            fault, title in
            [
                "error": [
                    "code": .integer(Int(fault.status)), "message": .string(fault.message), "title": .string(title),
                ]
            ]
        }
        service.owners = ResourceOwner.rows(
            in: database,
            [
                "credential": ["credentials"], "project_limit": ["limits"], "trust": ["trusts"],
                "application_credential": ["application_credentials"],
            ],
            and: ["projects": .project])
        for (key, table) in [("users", "user"), ("groups", "user_group"), ("roles", "role"), ("domains", "project")] {
            service.owners[key] = .row(database, table: table, column: nil)
        }
        service.isAudited = { [changes = service.isAudited] in changes($0) || Credentials.showsSecrets($0) }
        service.recordEvents = { [outbox, events = IdentityEvents(now: authentication.now)] route, call, reply, rows in
            try outbox.add(events.events(route, call, reply), in: rows)
        }
        service.slowQueue = { [authentication] in try authentication.directories.queue(for: $0, $1) }
        return service
    }

    /// Starts the task that keeps the users and groups up to date; see `UserUpkeep`.
    package func startDirectorySync(logger: Logger) throws -> PeriodicTask { try UserUpkeep(self).start(logger: logger) }

    package var healthChecks: [HealthCheck] {
        [
            authentication.directories.healthCheck, authentication.storeUsers.healthCheck,
            Administrators.healthCheck(database, now: authentication.now), federation.providers.healthCheck,
        ]
    }

    package var storeUsers: StoreUsers { authentication.storeUsers }

    /// Ends all connections to directories.
    package func close() { authentication.directories.close() }

    /// Who had a token that has expired, for other services' `Service.formerCaller`. This one takes none: they would make credentials that last.
    package func formerCaller(_ token: String) throws -> Caller? { try authentication.expired(token)?.caller }

    /// A token with the rights of a trust, for a service in this process that holds it; `nil` if the trust is gone.
    package func token(ofTrust id: String) throws -> String? { try TrustTokens(issuer: authentication).token(of: id) }

    /// What the store asks about tokens.
    package var tokens: StoreTokens { StoreTokens(authentication, credentials) }

    /// How much of a service's resource a project may have, such as `image_count_total` of `image`; `nil`: any.
    package func limit(_ resource: String, of service: String, for project: String) throws -> Int64? {
        try Limits(database: database).limit(resource, of: service, for: project)
    }

    /// Where a service is, such as `image` with the interface `public`; `nil`: the region has none.
    package func url(of service: String, _ interface: String, in region: String) throws -> String? {
        try database.read { try Catalog.url(of: service, interface, in: region, localEndpoints, $0) }
    }

    var localEndpoints: LocalEndpoints { authentication.endpoints }

    private var routes: [Route] {
        let rights = DomainRights(database: database)
        let rules = IdentityRules(database: database)
        let routes = allRoutes.map(authentication.storeUsers.apply).map(authentication.directories.apply)
            .map { rules.apply(to: rights.extend($0.openedToReaders(except: Self.secrets))) }
        return About(others: routes).routes + routes
    }

    /// What whoever reads the whole system does not see: answers with secrets, and what users have agreed with programs.
    private static let secrets: Set<String> = [
        "identity:ec2_list_credentials", "identity:ec2_get_credential", "identity:list_access_tokens",
        "identity:get_access_token", "identity:list_access_token_roles", "identity:get_access_token_role",
    ]

    private var allRoutes: [Route] {
        let assignments = Assignments(database: database, now: authentication.now)
        let groups: [[Route]] = [
            authentication.routes, assignments.routes, People(authentication.passwords, makers: makers).routes, managed(domains),
            managed(projects, show: tree.show), managed(roles), managed(regions, isForAll: true),
            managed(Resources(kind: .service, database: database)), managed(.endpoints(in: database)),
            managed(Resources(kind: .policy, database: database)), ProjectTags(database: database).routes,
            Trusts(database: database, makers: makers, trustedNow: authentication.trustedNow, now: makers.now).routes,
            credentials.routes, CredentialRevocation(database: database, credentials: credentials, hashes: hashes).routes,
            ApplicationCredentials(database: database, makers: makers, hashes: hashes, now: authentication.now).routes,
            AccessRules(database: database).routes, Limits(database: database).routes,
            DomainConfiguration(database: database, secrets: secrets, now: authentication.now).routes,
            EndpointPolicies(database: database).routes, EndpointFilter(database: database).routes,
            authentication.oauth.routes, authentication.storeUsers.routes(authentication.endpoints),
            IdentityProviders(database: database, now: authentication.now).routes, federation.routes,
            BrowserSignIn(signIn: federation, keys: authentication.keys).routes,
            SignedRequests(authentication: authentication, credentials: credentials).routes,
            [Route("PUT", "/v3/regions/{id}", Rule("identity:create_region"), regions.create)],
        ]
        return Array(groups.joined())
    }

    /// The five routes of a kind.
    ///
    /// - Parameters:
    ///   - isForAll: whether everybody with a token may look at them.
    ///   - show: `nil`: what is usual.
    private func managed(_ resources: Resources, isForAll: Bool = false, show: Route.Handler? = nil) -> [Route] {
        let (one, all) = (resources.kind.singular, resources.kind.plural)
        let path = "/v3/\(all)/{id}"
        let isOwn = Rule.isOwn(one)
        return [
            Route(
                "GET", "/v3/\(all)", Rule("identity:list_\(all)") { caller, _ in isForAll || caller.mayRead },
                resources.list),
            Route("POST", "/v3/\(all)", Rule("identity:create_\(one)"), resources.create),
            Route("GET", path, Rule("identity:get_\(one)") { isForAll || isOwn($0, $1) }, show ?? resources.show),
            Route("PATCH", path, Rule("identity:update_\(one)"), resources.update),
            Route("DELETE", path, Rule("identity:delete_\(one)"), resources.delete),
        ]
    }

    // MARK: What is special about some

    private var domains: Resources {
        var domains = Resources(kind: .domain, database: database)
        domains.complete = { columns, call, _ in
            if let id = call.body["domain"]?[nonEmpty: "explicit_domain_id"]?.string {
                guard (1...64).contains(id.utf8.count),
                    id.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") })
                else { throw Fault.invalid("Invalid input for field 'explicit_domain_id': \(id.prefix(100))") }
                columns["id"] = .text(id)
            }
            columns["is_domain"] = 1
        }
        domains.details = { [ProjectTags.member($0)] }
        domains.filters = ProjectTags.filter
        domains.amend = tree.expectConsistent
        domains.follow = { id, object, _, rows in try ProjectTags.store(id, object, rows) }
        domains.release = { [now = authentication.now] id, row, rows in
            guard id != "default" else { throw Fault(403, "The default domain can't be deleted.") }
            guard !row.bool("enabled") else {
                throw Fault(403, "Cannot delete a domain that is enabled, please disable it first.")
            }
            for table in ["project", "role"] {
                let kept = "SELECT name, immutable FROM \(table) WHERE domain_id = ? AND immutable = 1"
                if let row = try rows.row(kept, [.text(id)]) { try ImmutableOption.expectNone(row, nil) }
            }
            // With all that is in it.
            let inside = "SELECT id FROM project WHERE domain_id = ?1"
            for table in ["user", "user_group"] {
                try rows.run(
                    "DELETE FROM assignment WHERE actor_id IN (SELECT id FROM \(table) WHERE domain_id = ?1)",
                    [.text(id)])
            }
            // Users of other domains may be in its groups.
            for group in try rows.rows("SELECT id FROM user_group WHERE domain_id = ?", [.text(id)]) {
                try Delegations.removeUseless(ofMembersOf: group.text("id") ?? "", rows, now: now())
            }
            for table in ["user", "user_group"] {
                try rows.run("DELETE FROM \(table) WHERE domain_id = ?", [.text(id)])
            }
            try rows.run("DELETE FROM assignment WHERE target_id = ?1 OR target_id IN (\(inside))", [.text(id)])
            try DeletedProjects.record(where: "domain_id", is: id, now: now(), rows)
            try rows.run("UPDATE project SET parent_id = NULL WHERE domain_id = ?1", [.text(id)])
            try rows.run("DELETE FROM project WHERE domain_id = ?1", [.text(id)])
        }
        return domains
    }

    private var projects: Resources {
        var projects = Resources(kind: .project, database: database)
        // Domains are only listed where that is asked for.
        projects.usualFilters = ["is_domain": 0]
        projects.complete = { columns, call, rows in
            guard columns["is_domain"] != 1 else {
                columns["domain_id"] = .null
                columns["parent_id"] = .null
                return
            }
            var parent: SQLRow?
            if let id = columns["parent_id"]?.text {
                parent = try rows.row("SELECT id, domain_id, is_domain FROM project WHERE id = ?", [.text(id)])
                guard parent != nil else { throw Fault.missing("project", id) }
            }
            let above = parent.flatMap { $0.bool("is_domain") ? $0.text("id") : $0.text("domain_id") }
            let domain = columns["domain_id"]?.text ?? above ?? call.caller?.domain.id ?? "default"
            guard above == nil || above == domain else {
                throw Fault.invalid("A project is in the domain of its parent.")
            }
            columns["domain_id"] = .text(domain)
            columns["parent_id"] = .text(parent?.text("id") ?? domain)
        }
        projects.details = { [ProjectTags.member($0)] }
        projects.filters = ProjectTags.filter
        projects.amend = tree.expectConsistent
        projects.follow = { id, object, _, rows in try ProjectTags.store(id, object, rows) }
        projects.release = { [domains, now = authentication.now] id, row, rows in
            guard !row.bool("is_domain") else { return try domains.release(id, row, rows) }
            guard try rows.row("SELECT 1 FROM project WHERE parent_id = ?", [.text(id)]) == nil else {
                throw Fault(403, "Cannot delete the project \(id): there are others below it.")
            }
            try DeletedProjects.record(where: "id", is: id, now: now(), rows)
            try rows.run("DELETE FROM assignment WHERE target_kind = 'project' AND target_id = ?", [.text(id)])
        }
        return projects
    }

    /// Where it is not part of the projects that it looks at: those are made with it.
    private var tree: ProjectTree {
        var projects = Resources(kind: .project, database: database)
        projects.details = { [ProjectTags.member($0)] }
        return ProjectTree(projects: projects, now: authentication.now)
    }

    private var roles: Resources {
        var roles = Resources(kind: .role, database: database)
        // Those of a domain may have the same names.
        roles.usualFilters = ["domain_id": .null]
        roles.release = { [now = authentication.now] id, _, rows in
            try rows.run("DELETE FROM assignment WHERE role_id = ?", [.text(id)])
            try rows.run("DELETE FROM implied_role WHERE prior = ?1 OR implied = ?1", [.text(id)])
            try Delegations.removeAllUseless(rows, now: now())
        }
        return roles
    }

    private var regions: Resources {
        var regions = Resources(kind: .region, database: database)
        regions.complete = { columns, call, _ in
            let named = call["id"].isEmpty ? call.body["region"]?["id"]?.string : call["id"]
            guard let id = named, !id.isEmpty else { return }
            guard id.count <= 255 else { throw Fault.invalid("The id of a region has 255 characters at most.") }
            columns["id"] = .text(id)
        }
        regions.amend = { columns, call, rows in
            guard columns["id"] == nil, let parent = columns["parent_region_id"]?.text else { return }
            let above = """
                WITH RECURSIVE above(id) AS (
                    SELECT ? UNION SELECT parent_region_id FROM region JOIN above ON region.id = above.id)
                SELECT 1 FROM above WHERE id = ?
                """
            guard try rows.row(above, [.text(parent), .text(call["id"])]) == nil else {
                throw Fault.invalid("The specified parent region \(parent) would create a circular region hierarchy.")
            }
        }
        return regions
    }
}

extension Rule {
    /// Whoever has a token may know what it is for.
    fileprivate static func isOwn(_ kind: String) -> @Sendable (Caller, Call) -> Bool {
        { caller, call in
            switch caller.scope {
            case .project(let project, let domain):
                kind == "project" && project.id == call["id"] || kind == "domain" && domain.id == call["id"]
            case .domain(let domain): kind == "domain" && domain.id == call["id"]
            case .nothing, .system: caller.mayRead
            }
        }
    }
}

extension Route {
    /// A reader of the system may look at everything but secrets.
    fileprivate func openedToReaders(except secrets: Set<String>) -> Route {
        let route = self
        guard ["GET", "HEAD"].contains(route.method), !route.rule.isOpen, !secrets.contains(route.rule.action) else {
            return route
        }
        let rule = Rule(route.rule.action) { $0.mayRead || route.rule.allows($0, $1) }
        return Route(route.method, route.path, rule, route.handler)
    }
}
