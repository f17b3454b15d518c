import PlatformKit
import ServiceAPI

/// The tables of the service. Released migrations never change; add new ones at the end.
enum Schema {
    /// Times are microseconds since 1970. Columns whose property is a struct, a list or a dictionary hold JSON.
    static let migrations = [
        Operations.migration, Leases.migration, Quotas.migration, Outbox.migration,
        """
        CREATE TABLE counter (name TEXT PRIMARY KEY, n INTEGER NOT NULL);
        CREATE TABLE flavor (
            id TEXT PRIMARY KEY, number INTEGER NOT NULL, name TEXT NOT NULL UNIQUE, description TEXT,
            vcpus INTEGER NOT NULL, ram INTEGER NOT NULL, disk INTEGER NOT NULL, ephemeral INTEGER NOT NULL,
            swap INTEGER NOT NULL, rxtx_factor TEXT NOT NULL, is_public INTEGER NOT NULL, specs TEXT NOT NULL,
            created_at INTEGER NOT NULL);
        INSERT INTO flavor VALUES
            ('1', 1, 'm1.tiny', NULL, 1, 512, 1, 0, 0, '1.0', 1, '{}', 0),
            ('2', 2, 'm1.small', NULL, 1, 2048, 20, 0, 0, '1.0', 1, '{}', 0),
            ('3', 3, 'm1.medium', NULL, 2, 4096, 40, 0, 0, '1.0', 1, '{}', 0),
            ('4', 4, 'm1.large', NULL, 4, 8192, 80, 0, 0, '1.0', 1, '{}', 0),
            ('5', 5, 'm1.xlarge', NULL, 8, 16384, 160, 0, 0, '1.0', 1, '{}', 0);
        INSERT INTO counter VALUES ('flavor', 5);
        CREATE TABLE flavor_access (
            flavor_id TEXT NOT NULL REFERENCES flavor (id) ON DELETE CASCADE, project_id TEXT NOT NULL,
            PRIMARY KEY (flavor_id, project_id));
        CREATE TABLE key_pair (
            id TEXT PRIMARY KEY, number INTEGER NOT NULL, user_id TEXT NOT NULL, name TEXT NOT NULL,
            kind TEXT NOT NULL, public_key TEXT NOT NULL, fingerprint TEXT NOT NULL, created_at INTEGER NOT NULL,
            UNIQUE (user_id, name));
        CREATE TABLE server_group (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, user_id TEXT NOT NULL, name TEXT NOT NULL,
            policy TEXT NOT NULL, max_per_host INTEGER, created_at INTEGER NOT NULL);
        CREATE TABLE compute_host (
            id TEXT PRIMARY KEY, number INTEGER NOT NULL, name TEXT NOT NULL UNIQUE, node_id TEXT NOT NULL,
            ip_address TEXT NOT NULL, address TEXT NOT NULL, vcpus INTEGER NOT NULL, ram INTEGER NOT NULL,
            virt_type TEXT NOT NULL, hypervisor_version INTEGER NOT NULL, architecture TEXT NOT NULL,
            cpu_model TEXT NOT NULL, is_disabled INTEGER NOT NULL, disabled_reason TEXT,
            is_forced_down INTEGER NOT NULL, updated_at INTEGER NOT NULL);
        CREATE TABLE host_aggregate (
            id TEXT PRIMARY KEY, number INTEGER NOT NULL, name TEXT NOT NULL UNIQUE, hosts TEXT NOT NULL,
            metadata TEXT NOT NULL, created_at INTEGER NOT NULL, updated_at INTEGER);

        CREATE TABLE server (
            id TEXT PRIMARY KEY, number INTEGER NOT NULL, project_id TEXT NOT NULL, user_id TEXT NOT NULL,
            name TEXT NOT NULL, hostname TEXT NOT NULL, description TEXT, flavor TEXT NOT NULL,
            flavor_id TEXT NOT NULL, cores INTEGER NOT NULL, ram INTEGER NOT NULL, image_id TEXT, image TEXT NOT NULL,
            rescue_image TEXT, key_name TEXT, key_type TEXT, public_key TEXT, user_data TEXT,
            has_config_drive INTEGER NOT NULL, admin_pass TEXT, posted_password TEXT, metadata TEXT NOT NULL,
            tags TEXT NOT NULL, access_v4 TEXT NOT NULL, access_v6 TEXT NOT NULL, disk_config TEXT NOT NULL,
            reservation_id TEXT NOT NULL, launch_index INTEGER NOT NULL, requested_zone TEXT, group_id TEXT,
            same_host TEXT NOT NULL, different_host TEXT NOT NULL, disks TEXT NOT NULL, interfaces TEXT NOT NULL,
            security_group_ids TEXT NOT NULL, addresses TEXT NOT NULL, security_groups TEXT NOT NULL, host TEXT,
            other_host TEXT, migration_id TEXT, vm_state TEXT NOT NULL, task_state TEXT, status TEXT NOT NULL,
            power_state INTEGER NOT NULL, job_id TEXT, last_job_id TEXT, locked_by TEXT, locked_reason TEXT,
            fault TEXT, fault_at INTEGER, created_at INTEGER NOT NULL, updated_at INTEGER NOT NULL,
            launched_at INTEGER, deleted_at INTEGER);
        CREATE INDEX server_by_project ON server (project_id, deleted_at, created_at);
        CREATE INDEX server_by_host ON server (host);
        CREATE INDEX server_by_group ON server (group_id);
        CREATE TABLE server_action (
            id TEXT PRIMARY KEY, server_id TEXT NOT NULL REFERENCES server (id) ON DELETE CASCADE, name TEXT NOT NULL,
            event TEXT NOT NULL, request_id TEXT NOT NULL, project_id TEXT NOT NULL, user_id TEXT NOT NULL, host TEXT,
            problem TEXT, created_at INTEGER NOT NULL, updated_at INTEGER NOT NULL, finished_at INTEGER);
        CREATE INDEX server_action_by_server ON server_action (server_id, created_at);
        CREATE TABLE server_migration (
            id TEXT PRIMARY KEY, number INTEGER NOT NULL,
            server_id TEXT NOT NULL REFERENCES server (id) ON DELETE CASCADE, project_id TEXT NOT NULL,
            user_id TEXT NOT NULL, kind TEXT NOT NULL, status TEXT NOT NULL, source TEXT, destination TEXT,
            old_flavor TEXT NOT NULL, new_flavor TEXT NOT NULL, was_stopped INTEGER NOT NULL,
            has_switched INTEGER NOT NULL, created_at INTEGER NOT NULL, updated_at INTEGER NOT NULL);
        CREATE INDEX server_migration_by_server ON server_migration (server_id);
        -- The id is the SHA-256 of the token.
        CREATE TABLE console_token (
            id TEXT PRIMARY KEY, server_id TEXT NOT NULL REFERENCES server (id) ON DELETE CASCADE, kind TEXT NOT NULL,
            expires_at INTEGER NOT NULL);
        CREATE INDEX console_token_by_server ON console_token (server_id);
        """,
        // `Housekeeping` moves the passwords. Messages that can name a host get the form of `HostDetail`.
        """
        ALTER TABLE server ADD COLUMN encrypted_admin_pass TEXT;
        UPDATE server SET fault = 'The operation has failed. Details for administrators: ' || fault
            WHERE fault LIKE '%libvirt%' OR fault LIKE 'The host at %' OR fault LIKE '%/hypervisor/%'
            OR fault LIKE '% could not be opened: %' OR fault LIKE 'No valid host was found: host %';
        UPDATE server_action SET problem = 'The operation has failed. Details for administrators: ' || problem
            WHERE problem LIKE '%libvirt%' OR problem LIKE 'The host at %' OR problem LIKE '%/hypervisor/%'
            OR problem LIKE '% could not be opened: %' OR problem LIKE 'No valid host was found: host %';
        """,
        Operations.waitsMigration,
        """
        CREATE INDEX server_by_other_host ON server (other_host);
        CREATE INDEX server_by_creation ON server (created_at, id);
        """,
        """
        ALTER TABLE compute_host ADD COLUMN lost_at INTEGER;
        ALTER TABLE compute_host ADD COLUMN cpu_percent INTEGER;
        ALTER TABLE compute_host ADD COLUMN used_ram INTEGER;
        -- A node has found a host silent. That counts only while the host's last heartbeat is still this one.
        CREATE TABLE host_vote (
            host TEXT NOT NULL, node TEXT NOT NULL, heartbeat INTEGER NOT NULL, cast_at INTEGER NOT NULL,
            PRIMARY KEY (host, node));
        ALTER TABLE server ADD COLUMN returns_to TEXT;
        CREATE INDEX server_by_return ON server (returns_to);
        """,
        """
        ALTER TABLE server ADD COLUMN is_unconfirmed INTEGER;
        CREATE INDEX server_by_confirmation ON server (is_unconfirmed);
        """,
        """
        CREATE TABLE schedule (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, name TEXT NOT NULL, kind TEXT NOT NULL,
            resource TEXT NOT NULL, names TEXT NOT NULL, tag TEXT, target TEXT, timetable TEXT NOT NULL,
            keep TEXT NOT NULL, next_at INTEGER NOT NULL, created_at INTEGER NOT NULL);
        CREATE INDEX schedule_by_project ON schedule (project_id);
        CREATE INDEX schedule_by_time ON schedule (next_at);
        CREATE TABLE schedule_run (
            id TEXT PRIMARY KEY, schedule_id TEXT NOT NULL REFERENCES schedule (id) ON DELETE CASCADE,
            subject_id TEXT NOT NULL, subject_name TEXT NOT NULL, status TEXT NOT NULL, product_id TEXT, problem TEXT,
            created_at INTEGER NOT NULL, started_at INTEGER, check_at INTEGER);
        CREATE INDEX schedule_run_by_subject ON schedule_run (schedule_id, subject_id);
        CREATE INDEX schedule_run_by_check ON schedule_run (check_at);
        CREATE INDEX schedule_run_by_status ON schedule_run (status);
        """,
        """
        ALTER TABLE compute_host ADD COLUMN cpu_features TEXT;
        ALTER TABLE server_migration ADD COLUMN may_retry INTEGER;
        CREATE INDEX server_migration_by_retry ON server_migration (may_retry);
        """,
        """
        ALTER TABLE schedule ADD COLUMN scope TEXT;
        ALTER TABLE schedule ADD COLUMN is_paused INTEGER;
        """,
    ]
}
