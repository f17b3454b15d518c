import PlatformKit

/// The tables. Scripts that were released are never changed: others follow them.
enum Schema {
    static let migrations = [
        """
        -- A domain is a project that is one.
        CREATE TABLE project (
            id TEXT PRIMARY KEY, name TEXT NOT NULL COLLATE NOCASE, domain_id TEXT REFERENCES project(id),
            parent_id TEXT REFERENCES project(id), is_domain INTEGER NOT NULL, enabled INTEGER NOT NULL,
            description TEXT NOT NULL, extra TEXT NOT NULL);
        CREATE UNIQUE INDEX domain_name ON project(name) WHERE is_domain = 1;
        CREATE UNIQUE INDEX project_name ON project(domain_id, name) WHERE is_domain = 0;
        CREATE INDEX project_parent ON project(parent_id);
        CREATE TABLE user (
            id TEXT PRIMARY KEY, name TEXT NOT NULL COLLATE NOCASE, domain_id TEXT NOT NULL REFERENCES project(id),
            enabled INTEGER NOT NULL, default_project_id TEXT, description TEXT, email TEXT, password TEXT,
            -- Tokens from before this second are void.
            tokens_since INTEGER NOT NULL DEFAULT 0, extra TEXT NOT NULL, UNIQUE (domain_id, name));
        CREATE TABLE user_group (
            id TEXT PRIMARY KEY, name TEXT NOT NULL COLLATE NOCASE, domain_id TEXT NOT NULL REFERENCES project(id),
            description TEXT NOT NULL, extra TEXT NOT NULL, UNIQUE (domain_id, name));
        CREATE TABLE membership (
            user_id TEXT NOT NULL REFERENCES user(id) ON DELETE CASCADE,
            group_id TEXT NOT NULL REFERENCES user_group(id) ON DELETE CASCADE, PRIMARY KEY (user_id, group_id));
        CREATE INDEX membership_group ON membership(group_id);
        CREATE TABLE role (
            id TEXT PRIMARY KEY, name TEXT NOT NULL COLLATE NOCASE, domain_id TEXT REFERENCES project(id) ON DELETE CASCADE,
            description TEXT, extra TEXT NOT NULL);
        CREATE UNIQUE INDEX role_name ON role(ifnull(domain_id, ''), name);
        CREATE TABLE implied_role (
            prior TEXT NOT NULL REFERENCES role(id) ON DELETE CASCADE,
            implied TEXT NOT NULL REFERENCES role(id) ON DELETE CASCADE, PRIMARY KEY (prior, implied));
        CREATE TABLE assignment (
            -- user or group
            actor_kind TEXT NOT NULL, actor_id TEXT NOT NULL,
            -- project, domain or system; the system has no id
            target_kind TEXT NOT NULL, target_id TEXT NOT NULL,
            role_id TEXT NOT NULL REFERENCES role(id) ON DELETE CASCADE,
            -- Whether it counts in the projects below, and not there itself.
            is_inherited INTEGER NOT NULL DEFAULT 0,
            PRIMARY KEY (actor_id, target_id, target_kind, role_id, is_inherited, actor_kind));
        CREATE INDEX assignment_target ON assignment(target_id);
        CREATE TABLE region (
            id TEXT PRIMARY KEY, parent_region_id TEXT REFERENCES region(id), description TEXT NOT NULL, extra TEXT NOT NULL);
        CREATE TABLE service (
            id TEXT PRIMARY KEY, type TEXT NOT NULL, name TEXT, description TEXT, enabled INTEGER NOT NULL,
            extra TEXT NOT NULL);
        CREATE TABLE endpoint (
            id TEXT PRIMARY KEY, service_id TEXT NOT NULL REFERENCES service(id) ON DELETE CASCADE,
            region_id TEXT REFERENCES region(id), interface TEXT NOT NULL, url TEXT NOT NULL, enabled INTEGER NOT NULL,
            extra TEXT NOT NULL);
        CREATE TABLE project_tag (
            project_id TEXT NOT NULL REFERENCES project(id) ON DELETE CASCADE, tag TEXT NOT NULL,
            PRIMARY KEY (project_id, tag));
        CREATE TABLE policy (id TEXT PRIMARY KEY, type TEXT NOT NULL, blob TEXT NOT NULL, extra TEXT NOT NULL);
        CREATE TABLE credential (
            id TEXT PRIMARY KEY, user_id TEXT NOT NULL REFERENCES user(id) ON DELETE CASCADE, project_id TEXT,
            type TEXT NOT NULL,
            -- Sealed with a key beside the database.
            blob TEXT NOT NULL, extra TEXT NOT NULL);
        CREATE INDEX credential_user ON credential(user_id);
        CREATE TABLE application_credential (
            id TEXT PRIMARY KEY, user_id TEXT NOT NULL REFERENCES user(id) ON DELETE CASCADE,
            project_id TEXT NOT NULL REFERENCES project(id) ON DELETE CASCADE, name TEXT NOT NULL, secret TEXT NOT NULL,
            description TEXT, expires_at TEXT, expires INTEGER, unrestricted INTEGER NOT NULL, UNIQUE (user_id, name));
        CREATE TABLE application_credential_role (
            credential_id TEXT NOT NULL REFERENCES application_credential(id) ON DELETE CASCADE,
            role_id TEXT NOT NULL REFERENCES role(id) ON DELETE CASCADE, PRIMARY KEY (credential_id, role_id));
        CREATE TABLE revocation (audit_id BLOB PRIMARY KEY, expires INTEGER NOT NULL);
        """,
        """
        CREATE TABLE trust (
            id TEXT PRIMARY KEY, trustor_user_id TEXT NOT NULL REFERENCES user(id) ON DELETE CASCADE,
            trustee_user_id TEXT NOT NULL REFERENCES user(id) ON DELETE CASCADE,
            project_id TEXT NOT NULL REFERENCES project(id) ON DELETE CASCADE, impersonation INTEGER NOT NULL,
            expires INTEGER,
            -- Tokens that it may still make; NULL: any number.
            remaining_uses INTEGER);
        CREATE INDEX trust_trustor ON trust(trustor_user_id);
        CREATE INDEX trust_trustee ON trust(trustee_user_id);
        CREATE TABLE trust_role (
            trust_id TEXT NOT NULL REFERENCES trust(id) ON DELETE CASCADE,
            role_id TEXT NOT NULL REFERENCES role(id) ON DELETE CASCADE, PRIMARY KEY (trust_id, role_id));
        """,
        """
        CREATE TABLE registered_limit (
            id TEXT PRIMARY KEY, service_id TEXT NOT NULL REFERENCES service(id) ON DELETE CASCADE,
            region_id TEXT REFERENCES region(id), resource_name TEXT NOT NULL, default_limit INTEGER NOT NULL,
            description TEXT);
        CREATE UNIQUE INDEX registered_limit_place ON registered_limit(service_id, ifnull(region_id, ''), resource_name);
        CREATE TABLE project_limit (
            id TEXT PRIMARY KEY, registered_id TEXT NOT NULL REFERENCES registered_limit(id) ON DELETE CASCADE,
            -- Or domain.
            project_id TEXT NOT NULL REFERENCES project(id) ON DELETE CASCADE, resource_limit INTEGER NOT NULL,
            description TEXT, UNIQUE (registered_id, project_id));
        CREATE INDEX project_limit_project ON project_limit(project_id);
        CREATE TABLE endpoint_group (
            id TEXT PRIMARY KEY, name TEXT NOT NULL UNIQUE, description TEXT,
            -- Values of endpoints, as JSON.
            filters TEXT NOT NULL, extra TEXT NOT NULL);
        CREATE TABLE project_endpoint (
            project_id TEXT NOT NULL REFERENCES project(id) ON DELETE CASCADE,
            endpoint_id TEXT NOT NULL REFERENCES endpoint(id) ON DELETE CASCADE, PRIMARY KEY (project_id, endpoint_id));
        CREATE TABLE project_endpoint_group (
            project_id TEXT NOT NULL REFERENCES project(id) ON DELETE CASCADE,
            group_id TEXT NOT NULL REFERENCES endpoint_group(id) ON DELETE CASCADE, PRIMARY KEY (project_id, group_id));
        """,
        """
        ALTER TABLE user ADD COLUMN options TEXT NOT NULL DEFAULT '{}';
        -- When the password was set; NULL for one that never ends.
        ALTER TABLE user ADD COLUMN password_set INTEGER;
        -- Whether he has set it himself.
        ALTER TABLE user ADD COLUMN is_own INTEGER NOT NULL DEFAULT 1;
        -- Wrong passwords (or codes) in a row, and the time of the last one.
        CREATE TABLE failure (
            user_id TEXT NOT NULL REFERENCES user(id) ON DELETE CASCADE, kind TEXT NOT NULL, count INTEGER NOT NULL,
            last INTEGER NOT NULL, PRIMARY KEY (user_id, kind));
        CREATE TABLE old_password (
            user_id TEXT NOT NULL REFERENCES user(id) ON DELETE CASCADE, password TEXT NOT NULL, since INTEGER NOT NULL);
        CREATE INDEX old_password_user ON old_password(user_id, since);
        CREATE TABLE password_rule (name TEXT PRIMARY KEY, value TEXT NOT NULL);
        """,
        """
        CREATE TABLE access_rule (
            id TEXT PRIMARY KEY, user_id TEXT NOT NULL REFERENCES user(id) ON DELETE CASCADE, service TEXT NOT NULL,
            method TEXT NOT NULL, path TEXT NOT NULL, UNIQUE (user_id, service, method, path));
        CREATE TABLE application_credential_rule (
            credential_id TEXT NOT NULL REFERENCES application_credential(id) ON DELETE CASCADE,
            rule_id TEXT NOT NULL REFERENCES access_rule(id) ON DELETE CASCADE, PRIMARY KEY (credential_id, rule_id));
        CREATE INDEX application_credential_rule_id ON application_credential_rule(rule_id);
        """,
        """
        -- What a trust passes on; it ends with that.
        ALTER TABLE trust ADD COLUMN redelegated_trust_id TEXT REFERENCES trust(id) ON DELETE CASCADE;
        -- How often it can be passed on.
        ALTER TABLE trust ADD COLUMN redelegation_count INTEGER NOT NULL DEFAULT 0;
        CREATE INDEX trust_source ON trust(redelegated_trust_id);
        """,
        """
        CREATE TABLE identity_provider (
            id TEXT PRIMARY KEY, domain_id TEXT NOT NULL REFERENCES project(id) ON DELETE CASCADE,
            enabled INTEGER NOT NULL, description TEXT,
            -- Minutes for which somebody stays in the groups that it names; NULL: as long as his token.
            authorization_ttl INTEGER,
            -- What it calls itself, as JSON.
            remote_ids TEXT NOT NULL, extra TEXT NOT NULL);
        CREATE TABLE mapping (
            id TEXT PRIMARY KEY, schema_version TEXT NOT NULL,
            -- As JSON.
            rules TEXT NOT NULL, extra TEXT NOT NULL);
        CREATE TABLE federation_protocol (
            idp_id TEXT NOT NULL REFERENCES identity_provider(id) ON DELETE CASCADE, id TEXT NOT NULL,
            mapping_id TEXT NOT NULL REFERENCES mapping(id), remote_id_attribute TEXT, PRIMARY KEY (idp_id, id));
        CREATE INDEX federation_protocol_mapping ON federation_protocol(mapping_id);
        -- How its tokens are looked at.
        CREATE TABLE openid_client (
            idp_id TEXT NOT NULL, protocol_id TEXT NOT NULL, audience TEXT NOT NULL, client_id TEXT,
            -- Sealed with a key beside the database.
            client_secret TEXT,
            -- JSON Web Keys instead of those that the provider publishes.
            keys TEXT,
            -- Where users come from who sign in with a browser, one in each line.
            dashboards TEXT NOT NULL, PRIMARY KEY (idp_id, protocol_id),
            FOREIGN KEY (idp_id, protocol_id) REFERENCES federation_protocol(idp_id, id) ON DELETE CASCADE);
        CREATE TABLE federated_user (
            idp_id TEXT NOT NULL, protocol_id TEXT NOT NULL, unique_id TEXT NOT NULL,
            user_id TEXT NOT NULL REFERENCES user(id) ON DELETE CASCADE, PRIMARY KEY (idp_id, protocol_id, unique_id),
            FOREIGN KEY (idp_id, protocol_id) REFERENCES federation_protocol(idp_id, id) ON DELETE CASCADE);
        CREATE INDEX federated_user_user ON federated_user(user_id);
        -- Groups that an identity provider has named.
        CREATE TABLE expiring_membership (
            user_id TEXT NOT NULL REFERENCES user(id) ON DELETE CASCADE,
            group_id TEXT NOT NULL REFERENCES user_group(id) ON DELETE CASCADE,
            idp_id TEXT NOT NULL REFERENCES identity_provider(id) ON DELETE CASCADE, until INTEGER NOT NULL,
            PRIMARY KEY (user_id, group_id, idp_id));
        CREATE INDEX expiring_membership_group ON expiring_membership(group_id);
        """,
        """
        -- Programs of others, which users let work for them. Secrets are sealed with a key beside the database.
        CREATE TABLE consumer (id TEXT PRIMARY KEY, secret TEXT NOT NULL, description TEXT, extra TEXT NOT NULL);
        CREATE TABLE oauth_token (
            id TEXT PRIMARY KEY, secret TEXT NOT NULL,
            consumer_id TEXT NOT NULL REFERENCES consumer(id) ON DELETE CASCADE,
            project_id TEXT NOT NULL REFERENCES project(id) ON DELETE CASCADE,
            -- Who has allowed it; NULL: nobody yet.
            user_id TEXT REFERENCES user(id) ON DELETE CASCADE,
            -- What he tells the program then.
            verifier TEXT,
            -- Whether it opens something itself, and is not only to be exchanged for one that does.
            is_access INTEGER NOT NULL, expires INTEGER NOT NULL);
        CREATE INDEX oauth_token_consumer ON oauth_token(consumer_id);
        CREATE INDEX oauth_token_user ON oauth_token(user_id);
        CREATE TABLE oauth_token_role (
            token_id TEXT NOT NULL REFERENCES oauth_token(id) ON DELETE CASCADE,
            role_id TEXT NOT NULL REFERENCES role(id) ON DELETE CASCADE, PRIMARY KEY (token_id, role_id));
        """,
        """
        CREATE TABLE domain_option (
            domain_id TEXT NOT NULL REFERENCES project(id) ON DELETE CASCADE, section TEXT NOT NULL, name TEXT NOT NULL,
            -- As JSON; what is secret is sealed with a key beside the database.
            value TEXT NOT NULL, PRIMARY KEY (domain_id, section, name));
        -- Which policy is for an endpoint, or for those of a service, in a region or anywhere.
        CREATE TABLE policy_association (
            policy_id TEXT NOT NULL REFERENCES policy(id) ON DELETE CASCADE,
            endpoint_id TEXT REFERENCES endpoint(id) ON DELETE CASCADE,
            service_id TEXT REFERENCES service(id) ON DELETE CASCADE,
            region_id TEXT REFERENCES region(id) ON DELETE CASCADE);
        CREATE INDEX policy_association_policy ON policy_association(policy_id);
        """,
        """
        -- What is neither changed nor deleted before somebody takes that back.
        ALTER TABLE role ADD COLUMN immutable INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE project ADD COLUMN immutable INTEGER NOT NULL DEFAULT 0;
        UPDATE role SET immutable = 1
            WHERE domain_id IS NULL AND name IN ('admin', 'manager', 'member', 'reader', 'service');
        -- Tokens for it from before this second are void.
        ALTER TABLE project ADD COLUMN tokens_from INTEGER NOT NULL DEFAULT 0;
        """,
        """
        -- What a start has made of the address; one that differs was set by an administrator.
        ALTER TABLE endpoint ADD COLUMN usual_url TEXT;
        UPDATE endpoint SET usual_url = url;
        """,
        """
        CREATE TABLE service_provider (
            id TEXT PRIMARY KEY, auth_url TEXT NOT NULL, sp_url TEXT NOT NULL, description TEXT, enabled INTEGER NOT NULL,
            relay_state_prefix TEXT NOT NULL, extra TEXT NOT NULL);
        -- A trust may be for no project.
        ALTER TABLE trust ADD COLUMN place TEXT REFERENCES project(id) ON DELETE CASCADE;
        UPDATE trust SET place = project_id;
        ALTER TABLE trust DROP COLUMN project_id;
        ALTER TABLE trust RENAME COLUMN place TO project_id;
        """,
        """
        -- What a start has put into the catalog. It does so once: an administrator may have deleted the service since.
        CREATE TABLE own_service (type TEXT PRIMARY KEY, service_id TEXT NOT NULL);
        """,
        DatabaseOwner.migration,
        SharedKeys.migration,
        DirectoryCopy.migration,
        DeletedProjects.migration,
        AddedOutbox.migration,
    ]
}
