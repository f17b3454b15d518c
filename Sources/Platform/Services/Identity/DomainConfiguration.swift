import JSON
import PlatformKit
import SQL

/// What an operator says of one domain, in groups of options (`/v3/domains/{domain}/config`). It is kept and shown as Keystone does, and secrets are never shown. `DomainSettings` says what it means.
struct DomainConfiguration: Sendable {
    let database: Database
    /// Seal secrets.
    let secrets: FernetKeys
    /// Seconds since 1970.
    let now: @Sendable () -> Int64

    private static let hidden = ["ldap": ["password"]]
    private static let security = "security_compliance"
    /// Bytes of a value.
    private static let longest = 65_536

    var routes: [Route] {
        let (defaults, all) = ("/v3/domains/config", "/v3/domains/{domain}/config")
        let mayRead: @Sendable (Caller, Call) -> Bool = { caller, _ in caller.mayRead }
        // Whoever changes his password may know what it has to be like.
        let get = Rule("identity:get_domain_config") { $0.mayRead || $1["group"] == Self.security }
        let getDefault = Rule("identity:get_domain_config_default", or: mayRead)
        return [
            Route("GET", "\(defaults)/default", getDefault, showDefault),
            Route("GET", "\(defaults)/{group}/default", getDefault, showDefault),
            Route("GET", "\(defaults)/{group}/{option}/default", getDefault, showDefault),
            Route("PUT", all, Rule("identity:create_domain_config"), create),
        ]
            + [all, "\(all)/{group}", "\(all)/{group}/{option}"].flatMap { path in
                [
                    Route("GET", path, get, show), Route("PATCH", path, Rule("identity:update_domain_config"), update),
                    Route("DELETE", path, Rule("identity:delete_domain_config"), delete),
                ]
            }
    }

    // MARK: What is asked for

    private static func refusal(_ reason: String) -> Fault {
        Fault(403, "Invalid domain specific configuration: \(reason).")
    }

    /// Throws for what no domain can have.
    private static func check(_ group: String, _ option: String) throws(Fault) {
        guard !group.isEmpty else { return }
        guard let known = DomainOptions.defaults[group] else {
            throw refusal("Group \(group) is not supported for domain specific configurations")
        }
        guard option.isEmpty || known.contains(where: { $0.name == option }) || hidden[group]?.contains(option) ?? false
        else {
            throw refusal("Option \(option) in group \(group) is not supported for domain specific configurations")
        }
    }

    private static func missing(_ call: Call) -> Fault {
        let (group, option) = (call["group"], call["option"])
        let what =
            group.isEmpty ? "any options" : option.isEmpty ? "group \(group)" : "option \(option) in group \(group)"
        return Fault(404, "Could not find \(what) in domain configuration for domain \(call["domain"]).")
    }

    private func expectDomain(_ call: Call, _ rows: SQLConnection) throws {
        let row = try rows.row("SELECT 1 FROM project WHERE id = ? AND is_domain = 1", [.text(call["domain"])])
        guard row != nil else { throw Fault.missing("domain", call["domain"]) }
    }

    /// The options that a path is about, with those that are secret.
    private func find(_ call: Call, _ rows: SQLConnection) throws -> [SQLRow] {
        try rows.rows(
            """
            SELECT section, name, value FROM domain_option WHERE domain_id = ? AND (? = '' OR section = ?)
            AND (? = '' OR name = ?) ORDER BY section, name
            """,
            [
                .text(call["domain"]), .text(call["group"]), .text(call["group"]), .text(call["option"]),
                .text(call["option"]),
            ])
    }

    /// Without secrets.
    private static func view(_ options: [(group: String, name: String, value: JSONValue)], only option: String)
        -> JSONValue
    {
        guard option.isEmpty else { return .object(options.map { JSONMember($0.name, $0.value) }) }
        var groups: [JSONMember] = []
        for group in options.map(\.group) where !groups.contains(where: { $0.name == group }) {
            groups.append(
                JSONMember(group, .object(options.filter { $0.group == group }.map { JSONMember($0.name, $0.value) })))
        }
        return .object(groups)
    }

    private func view(_ rows: [SQLRow], only option: String = "") throws -> JSONValue {
        let shown = try rows.map { row in
            (
                group: row.text("section") ?? "", name: row.text("name") ?? "",
                value: try JSONValue(parsing: (row.text("value") ?? "").utf8)
            )
        }
        return Self.view(shown, only: option)
    }

    private static func isShown(_ row: SQLRow) -> Bool {
        !(hidden[row.text("section") ?? ""]?.contains(row.text("name") ?? "") ?? false)
    }

    // MARK: The API

    private func showDefault(_ call: Call) throws -> Reply {
        try Self.check(call["group"], call["option"])
        let options = DomainOptions.defaults.sorted { $0.key < $1.key }.flatMap { group, options in
            options.map { (group: group, name: $0.name, value: $0.value) }
        }.filter { option in
            (call["group"].isEmpty || option.group == call["group"])
                && (call["option"].isEmpty || option.name == call["option"])
        }
        guard !options.isEmpty else {
            throw Self.refusal(
                "Reading the default for option \(call["option"]) in group \(call["group"]) is not supported")
        }
        return Reply(200, ["config": Self.view(options, only: call["option"])])
    }

    private func show(_ call: Call) throws -> Reply {
        try database.read { rows in
            try expectDomain(call, rows)
            guard call["group"] != Self.security else { return try showRules(call, rows) }
            try Self.check(call["group"], call["option"])
            let found = try find(call, rows).filter(Self.isShown)
            guard !found.isEmpty else { throw Self.missing(call) }
            return Reply(200, ["config": try view(found, only: call["option"])])
        }
    }

    /// What passwords have to be like: the same in all domains, and shown for the first one, as in Keystone.
    private func showRules(_ call: Call, _ rows: SQLConnection) throws -> Reply {
        guard call["domain"] == "default" else {
            throw Self.refusal("Security compliance is the same for all domains: ask for that of the default domain")
        }
        let pattern = try PasswordRules(rows).pattern
        let options: [(group: String, name: String, value: JSONValue)] = [
            (Self.security, "password_regex", pattern.isEmpty ? .null : .string(pattern)),
            (Self.security, "password_regex_description", pattern.isEmpty ? .null : .string("It matches \(pattern)")),
        ]
        let found = options.filter { call["option"].isEmpty || $0.name == call["option"] }
        guard !found.isEmpty else {
            throw Self.refusal("Only password_regex and password_regex_description can be read")
        }
        return Reply(200, ["config": Self.view(found, only: call["option"])])
    }

    private func create(_ call: Call) throws -> Reply {
        let options = try options(call.object("config"))
        return try database.write { rows in
            try expectDomain(call, rows)
            let removed = try rows.run("DELETE FROM domain_option WHERE domain_id = ?", [.text(call["domain"])])
            try store(options, of: call["domain"], rows)
            return Reply(
                removed > 0 ? 200 : 201, ["config": try view(try find(call, rows).filter(Self.isShown))],
                headers: try activate(call["domain"], rows))
        }
    }

    /// Changes what is there, and adds options. A path to a group or an option is for that alone, which has to be there.
    private func update(_ call: Call) throws -> Reply {
        let (group, option) = (call["group"], call["option"])
        try Self.check(group, option)
        var config = try call.object("config")
        if !option.isEmpty { config = .object([JSONMember(group, config)]) }
        let options = try options(config)
        guard options.allSatisfy({ group.isEmpty || $0.group == group && (option.isEmpty || $0.name == option) }) else {
            throw Self.refusal("Only what the path names can be changed there: \(option.isEmpty ? group : option)")
        }
        return try database.write { rows in
            try expectDomain(call, rows)
            guard try group.isEmpty || !find(call, rows).isEmpty else { throw Self.missing(call) }
            try store(options, of: call["domain"], rows)
            let all = try find(call.with(parameters: ["domain": call["domain"]]), rows)
            return Reply(
                200, ["config": try view(all.filter(Self.isShown))], headers: try activate(call["domain"], rows))
        }
    }

    private func delete(_ call: Call) throws -> Reply {
        try Self.check(call["group"], call["option"])
        return try database.write { rows in
            try expectDomain(call, rows)
            let found = try find(call, rows)
            guard call["group"].isEmpty || !found.isEmpty else { throw Self.missing(call) }
            for row in found {
                try rows.run(
                    "DELETE FROM domain_option WHERE domain_id = ? AND section = ? AND name = ?",
                    [.text(call["domain"]), row["section"], row["name"]])
            }
            // Deleting a part must not put the rest into force, if an earlier version has stored it.
            let isInForce = try rows.row("SELECT 1 FROM configured_domain WHERE domain_id = ?", [.text(call["domain"])])
            return Reply(204, headers: isInForce == nil ? [] : try activate(call["domain"], rows))
        }
    }

    /// Puts the stored options into force, and returns a header for each part of them that has no effect.
    private func activate(_ domain: String, _ rows: SQLConnection) throws -> [(name: String, value: String)] {
        do {
            return try DomainSettings.activate(domain, rows, secrets: secrets, now: now()).warnings.map {
                ("Warning", "299 - \"\($0)\"")
            }
        } catch let error as DirectoryError {
            throw Self.refusal(error.description)
        }
    }

    // MARK: What is stored

    private func options(_ config: JSONValue) throws(Fault) -> [(group: String, name: String, value: JSONValue)] {
        guard let groups = config.members, !groups.isEmpty else { throw Self.refusal("No options specified") }
        var options: [(group: String, name: String, value: JSONValue)] = []
        for group in groups {
            guard let members = group.value.members, !members.isEmpty else {
                throw Self.refusal(
                    "The value of group \(group.name) specified in the config should be a dictionary of options")
            }
            for option in members {
                try Self.check(group.name, option.name)
                guard option.value.text.utf8.count <= Self.longest else {
                    throw Self.refusal("Option \(option.name) is too long")
                }
                options.append((group.name, option.name, option.value))
            }
        }
        return options
    }

    private func store(
        _ options: [(group: String, name: String, value: JSONValue)], of domain: String, _ rows: SQLConnection
    ) throws {
        for (group, name, value) in options {
            let isHidden = Self.hidden[group]?.contains(name) ?? false
            let text = isHidden ? try secrets.seal(value.encoded, now: now()) : value.text
            try rows.run(
                """
                INSERT INTO domain_option (domain_id, section, name, value) VALUES (?, ?, ?, ?)
                ON CONFLICT (domain_id, section, name) DO UPDATE SET value = excluded.value
                """, [.text(domain), .text(group), .text(name), .text(text)])
        }
    }
}

/// Which options a domain can have, and what they are in Keystone where nobody says anything.
enum DomainOptions {
    static let defaults: [String: [(name: String, value: JSONValue)]] = [
        "identity": [("driver", "sql"), ("list_limit", .null)],
        "ldap": [
            ("url", "ldap://localhost"), ("user", .null), ("suffix", "cn=example,cn=com"), ("query_scope", "one"),
            ("page_size", 0), ("alias_dereferencing", "default"), ("debug_level", .null), ("chase_referrals", .null),
            ("user_tree_dn", .null), ("user_filter", .null), ("user_objectclass", "inetOrgPerson"),
            ("user_id_attribute", "cn"), ("user_name_attribute", "sn"), ("user_mail_attribute", "mail"),
            ("user_description_attribute", "description"), ("user_pass_attribute", "userPassword"),
            ("user_enabled_attribute", "enabled"), ("user_enabled_invert", false), ("user_enabled_mask", 0),
            ("user_enabled_default", "True"), ("user_attribute_ignore", ["default_project_id"]),
            ("user_default_project_id_attribute", .null), ("user_enabled_emulation", false),
            ("user_enabled_emulation_dn", .null), ("user_enabled_emulation_use_group_config", false),
            ("user_additional_attribute_mapping", []), ("group_tree_dn", .null), ("group_filter", .null),
            ("group_objectclass", "groupOfNames"), ("group_id_attribute", "cn"), ("group_name_attribute", "ou"),
            ("group_members_are_ids", false), ("group_member_attribute", "member"),
            ("group_desc_attribute", "description"), ("group_attribute_ignore", []),
            ("group_additional_attribute_mapping", []), ("tls_cacertfile", .null), ("tls_cacertdir", .null),
            ("use_tls", false), ("tls_req_cert", "demand"), ("use_pool", true), ("pool_size", 10),
            ("pool_retry_max", 3), ("pool_retry_delay", .number(0.1)), ("pool_connection_timeout", -1),
            ("pool_connection_lifetime", 600), ("use_auth_pool", true), ("auth_pool_size", 100),
            ("auth_pool_connection_lifetime", 60),
            // Keystone has these two only in its configuration files, and does not have the third.
            ("group_ad_nesting", false), ("connection_timeout", -1), ("sync_interval", 60),
        ],
    ]
}
