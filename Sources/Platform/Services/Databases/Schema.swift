import PlatformKit

/// The tables of the service. Released migrations never change; add new ones at the end.
enum Schema {
    /// Times are milliseconds since 1970. Columns whose property is a struct, a list or a dictionary hold JSON.
    static let migrations = [
        Operations.migration, Leases.migration, Quotas.migration, Outbox.migration,
        """
        CREATE TABLE datastore (id TEXT PRIMARY KEY, name TEXT NOT NULL UNIQUE, default_version_id TEXT);
        CREATE TABLE datastore_version (
            id TEXT PRIMARY KEY, datastore_id TEXT NOT NULL REFERENCES datastore (id), datastore_name TEXT NOT NULL,
            name TEXT NOT NULL, number TEXT NOT NULL, manager TEXT NOT NULL, image_id TEXT, image_tags TEXT NOT NULL,
            is_active INTEGER NOT NULL, engine TEXT NOT NULL);
        CREATE TABLE configuration_group (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, name TEXT NOT NULL, description TEXT,
            version_id TEXT NOT NULL REFERENCES datastore_version (id), settings TEXT NOT NULL,
            created_at INTEGER NOT NULL, updated_at INTEGER NOT NULL);
        CREATE INDEX configuration_group_by_project ON configuration_group (project_id, created_at);
        CREATE TABLE instance (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, user_id TEXT NOT NULL, name TEXT NOT NULL,
            version_id TEXT NOT NULL REFERENCES datastore_version (id), image_id TEXT NOT NULL, flavor TEXT NOT NULL,
            size INTEGER NOT NULL, volume_type TEXT, nic TEXT NOT NULL, access TEXT NOT NULL, zone TEXT,
            locality TEXT, server_group TEXT, replica_of TEXT, configuration_id TEXT, backup_id TEXT,
            volume_id TEXT NOT NULL, server_id TEXT, addresses TEXT NOT NULL, public_address TEXT,
            reserved_ram INTEGER NOT NULL, reserved_size INTEGER NOT NULL, task TEXT, job_id TEXT,
            is_cancelled INTEGER NOT NULL, needs_role INTEGER NOT NULL, applied_settings TEXT, health TEXT NOT NULL,
            settings_refusal TEXT, published_logs TEXT NOT NULL, fault TEXT, fault_at INTEGER NOT NULL,
            probed_at INTEGER NOT NULL, launched_at INTEGER, created_at INTEGER NOT NULL,
            updated_at INTEGER NOT NULL);
        CREATE INDEX instance_by_project ON instance (project_id, created_at);
        CREATE INDEX instance_by_primary ON instance (replica_of);
        CREATE INDEX instance_by_job ON instance (job_id);
        CREATE TABLE backup (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, user_id TEXT NOT NULL, name TEXT NOT NULL, description TEXT,
            instance_id TEXT NOT NULL, version_id TEXT NOT NULL REFERENCES datastore_version (id), parent_id TEXT,
            volume_size INTEGER NOT NULL, used_bytes INTEGER NOT NULL, status TEXT NOT NULL, volume_backup_id TEXT,
            fault TEXT, created_at INTEGER NOT NULL, updated_at INTEGER NOT NULL);
        CREATE INDEX backup_by_project ON backup (project_id, created_at);
        """,
        Operations.waitsMigration,
        """
        ALTER TABLE backup ADD COLUMN access TEXT;
        UPDATE backup SET access = (SELECT access FROM instance WHERE instance.id = backup.instance_id);
        """,
        """
        CREATE TABLE IF NOT EXISTS authority (
            project_id TEXT PRIMARY KEY, name TEXT NOT NULL, secret TEXT NOT NULL, certificate TEXT NOT NULL)
        """,
        """
        CREATE TABLE IF NOT EXISTS archive (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, instance_id TEXT NOT NULL, label TEXT NOT NULL,
            files INTEGER NOT NULL, bytes INTEGER NOT NULL, complete_until INTEGER, clock_offset INTEGER NOT NULL,
            bases TEXT NOT NULL, first_kept INTEGER NOT NULL, problem TEXT, base_problem TEXT,
            attempted_at INTEGER NOT NULL, created_at INTEGER NOT NULL)
        """,
    ]
}
