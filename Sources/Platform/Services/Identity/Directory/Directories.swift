import Access
import Daemon
import JSON
import PlatformKit
import SQL
import Synchronization

/// The directories of all domains whose driver is `ldap`.
final class Directories: Sendable {
    let database: Database
    private let secrets: FernetKeys
    private let now: @Sendable () -> Int64
    /// By domain; `nil` once the service has been closed.
    private let open = Mutex<[String: Directory]?>([:])

    private static let maxNameLength = 255

    init(database: Database, secrets: FernetKeys, now: @escaping @Sendable () -> Int64) {
        self.database = database
        self.secrets = secrets
        self.now = now
    }

    /// Returns `nil` for a domain without a directory, or a disabled one.
    func directory(of domain: String, _ rows: SQLConnection) throws -> Directory? {
        let row = try rows.row(
            """
            SELECT revision FROM configured_domain JOIN project ON project.id = configured_domain.domain_id
            WHERE project.id = ? AND has_directory = 1 AND enabled = 1
            """, [.text(domain)])
        guard let revision = row?.text("revision") else { return nil }
        if let known = open.withLock({ $0?[domain] }), known.revision == revision { return known }
        let settings: DirectorySettings?
        do { settings = try DomainSettings(of: domain, rows, secrets: secrets, now: now()).directory } catch let error
            as DirectoryError
        {
            throw Directory.unavailable(error.description)
        }
        guard let settings else { return nil }
        return try open.withLock { open in
            guard open != nil else { throw Fault.ending }
            if let known = open?[domain], known.revision == revision { return known }
            let new = try Directory(
                domain: domain, revision: revision, settings: settings, database: database, now: now)
            open?.updateValue(new, forKey: domain)?.retire()
            return new
        }
    }

    /// Starts the updates that are due, and forgets directories that are no longer configured.
    func syncDue() throws {
        let domains = try database.read { rows in
            try rows.rows("SELECT domain_id FROM configured_domain WHERE has_directory = 1")
                .compactMap { $0.text("domain_id") }
        }
        open.withLock { open in
            for domain in Set((open ?? [:]).keys).subtracting(domains) { open?.removeValue(forKey: domain)?.retire() }
        }
        for domain in domains {
            // The health check reports a configuration that cannot be read.
            let found = try? database.read { try directory(of: domain, $0) }
            try found?.syncIfDue()
        }
    }

    func close() {
        for directory in (open.withLock { $0.take() } ?? [:]).values { directory.close() }
    }

    // MARK: Signing in

    /// Returns the directory that knows the password of the user in a sign-in request; `nil` for a local user.
    func login(of user: JSONValue) throws -> (directory: Directory, login: Directory.Login)? {
        try database.read { rows in
            if let id = user[nonEmpty: "id"]?.string {
                guard let row = try rows.row("SELECT domain_id, directory_id FROM user WHERE id = ?", [.text(id)]),
                    let directoryID = row.text("directory_id").flatMap({ ByteText.bytes(hex: $0.utf8) }),
                    let domain = row.text("domain_id")
                else { return nil }
                return try directory(of: domain, rows).map { ($0, .directoryID(directoryID)) }
            }
            guard let name = user["name"]?.string, 1...Self.maxNameLength ~= name.unicodeScalars.count,
                let domain = try Authentication.domain(user["domain"], rows),
                try rows.row(
                    "SELECT 1 FROM user WHERE domain_id = ? AND name = ? AND directory_id IS NULL",
                    [.text(domain), .text(name)]) == nil
            else { return nil }
            return try directory(of: domain, rows).map { ($0, .name(name)) }
        }
    }

    // MARK: Health

    var healthCheck: HealthCheck {
        HealthCheck("directories") { [self] outcome in
            outcome.findings = try database.read { rows in
                try rows.rows(
                    """
                    SELECT id, name, revision FROM project LEFT JOIN configured_domain ON configured_domain.domain_id = id
                    WHERE enabled = 1 AND id IN (SELECT domain_id FROM domain_option) ORDER BY name
                    """
                ).flatMap { try findings(of: $0, rows) }
            }
        }
    }

    private func findings(of domain: SQLRow, _ rows: SQLConnection) throws -> [Finding] {
        let (id, name) = (domain.text("id") ?? "", domain.text("name") ?? "")
        func unused(fix: String) -> Finding {
            .note("domain-config-unused", "The configuration of the domain \(name) is not fully used", fix: fix)
        }
        guard domain.text("revision") != nil else {
            let fix = "Send it again with PUT /v3/domains/\(id)/config to put it into force, or delete it."
            return [unused(fix: fix).because("an earlier version has stored it")]
        }
        let unavailable = Finding.problem(
            "directory-unavailable", "The directory of the domain \(name) can't be read",
            fix: "Check the LDAP server and /v3/domains/\(id)/config. Until then, users who are disabled or removed "
                + "there keep their tokens and keys."
        ).about([name])
        let settings: DomainSettings
        do { settings = try DomainSettings(of: id, rows, secrets: secrets, now: now()) } catch let error
            as DirectoryError
        {
            return [unavailable.because(error.description)]
        }
        var findings = settings.warnings.map {
            unused(fix: "Correct it with PATCH /v3/domains/\(id)/config.").because($0)
        }
        guard let directory = settings.directory, let status = try self.directory(of: id, rows)?.status else {
            return findings
        }
        if let failure = status.failure { findings.append(unavailable.because(failure)) }
        if status.isEmpty {
            findings.append(
                .note(
                    "directory-empty", "The directory of the domain \(name) has no matching users.",
                    fix: "Check user_tree_dn, query_scope, user_objectclass and user_filter, and that the configured "
                        + "user may read the entries."))
        }
        if !directory.namesIDAttribute, !directory.needsIDAttribute {
            findings.append(
                .problem(
                    "directory-ids-reused",
                    "In the domain \(name), a new user gets the roles of a former one with the same cn.",
                    fix:
                        "Set user_id_attribute to entryUUID or objectGUID, and give the roles again; or set it to cn to accept that."
                ))
        }
        if !directory.isProtected {
            findings.append(
                .note(
                    "directory-without-tls", "Passwords of the domain \(name) are sent without verified TLS.",
                    fix: "Use an ldaps URL or use_tls, and leave tls_req_cert at demand."))
        }
        if !status.duplicates.isEmpty {
            let duplicates = Finding.note(
                "directory-duplicates", "Users or groups of the domain \(name) share an id or a name",
                fix: "Choose id and name attributes that are unique, or rename the local user or group.")
            findings.append(duplicates.because(Finding.list(status.duplicates)))
        }
        return findings
    }
}
