import JSON
import PlatformKit
import SQL

/// What a domain's stored configuration means.
struct DomainSettings: Sendable {
    /// `nil` unless the driver is `ldap`.
    let directory: DirectorySettings?
    /// The parts of the configuration that have no effect, each as a sentence without its period.
    let warnings: [String]

    /// Options that are accepted for Keystone's sake and do nothing here.
    private static let ignoredOptions: Set = [
        "debug_level", "user_pass_attribute", "user_additional_attribute_mapping", "group_additional_attribute_mapping",
        "use_pool", "pool_size", "pool_retry_max", "pool_retry_delay", "pool_connection_lifetime", "use_auth_pool",
        "auth_pool_size", "auth_pool_connection_lifetime", "chase_referrals", "list_limit",
    ]

    /// Throws `DirectoryError` if the driver is `ldap` and an option has a value that it cannot have.
    init(of domain: String, _ rows: SQLConnection, secrets: FernetKeys, now: Int64) throws {
        var sections: [String: [String: JSONValue]] = [:]
        for row in try rows.rows("SELECT section, name, value FROM domain_option WHERE domain_id = ?", [.text(domain)])
        {
            guard let section = row.text("section"), let name = row.text("name"), let text = row.text("value") else {
                continue
            }
            guard let json = name == "password" ? secrets.open(text.utf8, now: now)?.message : Array(text.utf8) else {
                throw DirectoryError("no key decrypts the password; set it again")
            }
            sections[section, default: [:]][name] = try JSONValue(parsing: json)
        }
        let (identity, ldap) = (sections["identity"] ?? [:], sections["ldap"] ?? [:])
        let driver = identity["driver"] ?? "sql"
        var directory = driver == "ldap" ? try DirectorySettings(ldap) : nil
        // A directory whose users are here keeps working with Keystone's default.
        if directory?.namesIDAttribute == false {
            let copied = "SELECT 1 FROM user WHERE domain_id = ? AND \(StoreUserCopy.isNoCopy) LIMIT 1"
            directory?.needsIDAttribute = try rows.row(copied, [.text(domain)]) == nil
        }
        var warnings: [String] = []
        if let problem = directory?.problem { warnings.append("The directory can't be used: \(problem)") }
        if directory == nil, driver != "sql" { warnings.append("The driver has no effect: it is neither sql nor ldap") }
        if directory == nil, !ldap.isEmpty {
            warnings.append("The ldap options have no effect: the driver is not ldap")
        }
        let ignored = identity.merging(ldap) { $1 }.filter { name, value in
            let isMet =
                value == .null || name == "chase_referrals" && (value.string ?? value.text).lowercased() == "false"
            return Self.ignoredOptions.contains(name) && !isMet
        }
        if !ignored.isEmpty {
            warnings.append("These options have no effect: \(ignored.keys.sorted().joined(separator: ", "))")
        }
        self.directory = directory
        self.warnings = warnings
    }

    /// Puts a domain's stored configuration into force, as part of the transaction that has changed it.
    static func activate(_ domain: String, _ rows: SQLConnection, secrets: FernetKeys, now: Int64) throws -> Self {
        let settings = try DomainSettings(of: domain, rows, secrets: secrets, now: now)
        try rows.run(
            "INSERT OR REPLACE INTO configured_domain VALUES (?, ?, ?)",
            [.text(domain), .text(try Resources.makeID()), SQLValue(settings.directory != nil)])
        if settings.directory == nil {
            let copy = DirectoryCopy(domain: domain)
            try copy.apply(
                DirectoryCopy.changes(from: try copy.contents(rows), to: DirectoryContents()), rows, now: now)
        }
        return settings
    }
}
