import PlatformKit

/// The tables of the service. Released migrations never change; add new ones at the end.
enum Schema {
    /// Times are microseconds since 1970. Columns named `disk`, `specs` or `metadata` hold JSON.
    static let migrations = [
        Operations.migration, Leases.migration, Quotas.migration, Outbox.migration,
        """
        CREATE TABLE qos_spec (
            id TEXT PRIMARY KEY, name TEXT NOT NULL UNIQUE, consumer TEXT NOT NULL, specs TEXT NOT NULL,
            created_at INTEGER NOT NULL);
        CREATE TABLE volume_type (
            id TEXT PRIMARY KEY, name TEXT NOT NULL UNIQUE, description TEXT, is_public INTEGER NOT NULL,
            specs TEXT NOT NULL, qos_id TEXT REFERENCES qos_spec (id), created_at INTEGER NOT NULL);
        INSERT INTO volume_type VALUES (
            '\(VolumeType.defaultID)', '__DEFAULT__', 'Default Volume Type', 1, '{}', NULL, 0);
        CREATE TABLE type_access (
            type_id TEXT NOT NULL REFERENCES volume_type (id) ON DELETE CASCADE, project_id TEXT NOT NULL,
            PRIMARY KEY (type_id, project_id));
        CREATE TABLE default_type (project_id TEXT PRIMARY KEY, type_id TEXT NOT NULL REFERENCES volume_type (id));

        CREATE TABLE volume (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, user_id TEXT NOT NULL, name TEXT, description TEXT,
            size INTEGER NOT NULL, status TEXT NOT NULL, type_id TEXT NOT NULL REFERENCES volume_type (id),
            bootable INTEGER NOT NULL, is_readonly INTEGER, metadata TEXT NOT NULL, image_metadata TEXT NOT NULL,
            snapshot_id TEXT, source_volid TEXT, disk TEXT, migration_status TEXT, job_id TEXT,
            reserved_size INTEGER, reserved_type_id TEXT, created_at INTEGER NOT NULL, updated_at INTEGER);
        CREATE INDEX volume_by_project ON volume (project_id, created_at);
        CREATE TABLE snapshot (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, user_id TEXT NOT NULL, name TEXT, description TEXT,
            volume_id TEXT NOT NULL REFERENCES volume (id), type_id TEXT NOT NULL, size INTEGER NOT NULL,
            status TEXT NOT NULL, progress TEXT NOT NULL, metadata TEXT NOT NULL, bootable INTEGER NOT NULL,
            image_metadata TEXT NOT NULL, disk TEXT NOT NULL, job_id TEXT, created_at INTEGER NOT NULL,
            updated_at INTEGER);
        CREATE INDEX snapshot_by_project ON snapshot (project_id, created_at);
        CREATE INDEX snapshot_by_volume ON snapshot (volume_id);
        CREATE TABLE attachment (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, volume_id TEXT NOT NULL REFERENCES volume (id),
            instance_id TEXT, host_name TEXT, device TEXT, mode TEXT NOT NULL, status TEXT NOT NULL,
            is_export INTEGER NOT NULL, is_served INTEGER NOT NULL, attached_at INTEGER, created_at INTEGER NOT NULL);
        CREATE INDEX attachment_by_volume ON attachment (volume_id);
        CREATE TABLE transfer (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, name TEXT,
            volume_id TEXT NOT NULL UNIQUE REFERENCES volume (id) ON DELETE CASCADE, key_hash TEXT NOT NULL,
            no_snapshots INTEGER NOT NULL, created_at INTEGER NOT NULL);
        CREATE TABLE message (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, request_id TEXT NOT NULL, event_id TEXT NOT NULL,
            resource_type TEXT NOT NULL, resource_uuid TEXT NOT NULL, user_message TEXT NOT NULL,
            created_at INTEGER NOT NULL);
        CREATE INDEX message_by_project ON message (project_id, created_at);

        CREATE TABLE backup (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, user_id TEXT NOT NULL, name TEXT, description TEXT,
            volume_id TEXT NOT NULL, snapshot_id TEXT, parent_id TEXT, size INTEGER NOT NULL, status TEXT NOT NULL,
            fail_reason TEXT, container TEXT, archive TEXT NOT NULL, object_count INTEGER NOT NULL,
            percent INTEGER NOT NULL, metadata TEXT NOT NULL, job_id TEXT, data_timestamp INTEGER NOT NULL,
            created_at INTEGER NOT NULL, updated_at INTEGER);
        CREATE INDEX backup_by_project ON backup (project_id, created_at);
        CREATE TABLE backup_target (
            id TEXT PRIMARY KEY, sealed_endpoint TEXT NOT NULL, is_default INTEGER NOT NULL);
        -- Jobs that are working in an archive. One that deletes chunks works alone.
        CREATE TABLE archive_lock (job_id TEXT PRIMARY KEY, archive TEXT NOT NULL, is_exclusive INTEGER NOT NULL);

        -- Images that were converted once, as snapshots to clone.
        CREATE TABLE image_base (
            id TEXT PRIMARY KEY, image_id TEXT NOT NULL, disk TEXT NOT NULL, size INTEGER NOT NULL);
        -- Storage policies that have held a disk. Only those are swept.
        CREATE TABLE used_policy (policy INTEGER PRIMARY KEY);
        -- Disks and snapshots that nothing refers to any more.
        CREATE TABLE garbage (id TEXT PRIMARY KEY, disk TEXT NOT NULL, is_snapshot INTEGER NOT NULL);
        CREATE TABLE host_service (
            id TEXT PRIMARY KEY, node_id TEXT NOT NULL, host TEXT NOT NULL, program TEXT NOT NULL,
            is_disabled INTEGER NOT NULL, disabled_reason TEXT, updated_at INTEGER NOT NULL);
        """,
        "ALTER TABLE attachment ADD COLUMN is_managed INTEGER NOT NULL DEFAULT 0;",
        Operations.waitsMigration,
        """
        -- Attachments that have been removed. An export ends for one of these, but not for a row that was lost.
        CREATE TABLE detachment (id TEXT PRIMARY KEY, created_at INTEGER NOT NULL);
        """,
        """
        CREATE TABLE restore_point (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, user_id TEXT NOT NULL, name TEXT, description TEXT,
            kind TEXT NOT NULL, server_id TEXT NOT NULL, server_name TEXT NOT NULL, server TEXT NOT NULL,
            parts TEXT NOT NULL, size INTEGER NOT NULL, archive TEXT, status TEXT NOT NULL, fail_reason TEXT,
            is_temporary INTEGER NOT NULL, is_taken INTEGER NOT NULL, percent INTEGER NOT NULL, metadata TEXT NOT NULL,
            restore_id TEXT, job_id TEXT, created_at INTEGER NOT NULL, updated_at INTEGER, verified_at INTEGER);
        CREATE INDEX restore_point_by_project ON restore_point (project_id, created_at);
        CREATE INDEX restore_point_by_server ON restore_point (server_id);
        -- The id is that of a server.
        CREATE TABLE server_window (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, seconds INTEGER NOT NULL, created_at INTEGER NOT NULL,
            updated_at INTEGER);
        -- When a damaged or missing object was last found in an archive. The id is its location.
        CREATE TABLE archive_damage (id TEXT PRIMARY KEY, found_at INTEGER NOT NULL);
        -- The id is that of a disk.
        CREATE TABLE rewind_history (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, volume_id TEXT NOT NULL, disk TEXT NOT NULL,
            seconds INTEGER NOT NULL, bytes INTEGER NOT NULL);
        CREATE INDEX attachment_by_instance ON attachment (instance_id);
        """,
        "ALTER TABLE volume ADD COLUMN zone TEXT DEFAULT '\(HostService.zone)';",
        "ALTER TABLE backup ADD COLUMN zone TEXT DEFAULT '\(HostService.zone)';",
        """
        ALTER TABLE restore_point ADD COLUMN locked_until INTEGER;
        ALTER TABLE backup ADD COLUMN locked_until INTEGER;
        ALTER TABLE backup ADD COLUMN verified_at INTEGER;
        ALTER TABLE backup ADD COLUMN damage TEXT;
        """,
        """
        CREATE TABLE pending_deletion (
            id TEXT PRIMARY KEY, archive TEXT NOT NULL, objects TEXT NOT NULL, created_at INTEGER NOT NULL);
        """,
        """
        ALTER TABLE volume ADD COLUMN origin_id TEXT;
        ALTER TABLE volume ADD COLUMN manifest_id TEXT;
        CREATE INDEX volume_by_origin ON volume (origin_id);
        """,
        """
        ALTER TABLE volume_type ADD COLUMN encryption TEXT;
        ALTER TABLE backup ADD COLUMN encrypted_type_id TEXT;
        CREATE TABLE volume_key (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, user_id TEXT NOT NULL, name TEXT NOT NULL,
            is_created INTEGER NOT NULL, is_moving INTEGER NOT NULL);
        """,
        TrashItem.migration,
    ]
}
