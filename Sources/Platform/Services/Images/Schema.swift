import PlatformKit

/// The tables. Scripts that were released are never changed: others follow them.
enum Schema {
    static let migrations = [
        """
        CREATE TABLE image (
            id TEXT PRIMARY KEY, name TEXT, status TEXT NOT NULL, visibility TEXT NOT NULL, owner TEXT,
            disk_format TEXT, container_format TEXT, size INTEGER, virtual_size INTEGER, checksum TEXT, os_hash_value TEXT,
            min_disk INTEGER NOT NULL, min_ram INTEGER NOT NULL, protected INTEGER NOT NULL, os_hidden INTEGER NOT NULL,
            created_at INTEGER NOT NULL, updated_at INTEGER NOT NULL,
            -- Which objects of the store have the bytes; another upload has others.
            upload TEXT,
            -- Ids are never used again.
            is_deleted INTEGER NOT NULL DEFAULT 0);
        CREATE INDEX image_created ON image(created_at, id);
        CREATE INDEX image_owner ON image(owner);
        CREATE TABLE property (
            image_id TEXT NOT NULL REFERENCES image(id), name TEXT NOT NULL, value TEXT, PRIMARY KEY (image_id, name));
        CREATE INDEX property_name ON property(name, value);
        CREATE TABLE tag (image_id TEXT NOT NULL REFERENCES image(id), tag TEXT NOT NULL, PRIMARY KEY (image_id, tag));
        CREATE TABLE member (
            image_id TEXT NOT NULL REFERENCES image(id), member_id TEXT NOT NULL, status TEXT NOT NULL,
            created_at INTEGER NOT NULL, updated_at INTEGER NOT NULL, PRIMARY KEY (image_id, member_id));
        CREATE INDEX member_project ON member(member_id);
        CREATE TABLE namespace (
            name TEXT PRIMARY KEY, display_name TEXT, description TEXT, visibility TEXT NOT NULL, protected INTEGER NOT NULL,
            owner TEXT, created_at INTEGER NOT NULL, updated_at INTEGER NOT NULL);
        CREATE TABLE definition (
            namespace TEXT NOT NULL REFERENCES namespace(name) ON DELETE CASCADE ON UPDATE CASCADE,
            -- properties, objects, tags or resource_types
            kind TEXT NOT NULL, name TEXT NOT NULL, document TEXT NOT NULL,
            created_at INTEGER NOT NULL, updated_at INTEGER NOT NULL, PRIMARY KEY (namespace, kind, name));
        CREATE INDEX definition_name ON definition(kind, name);
        -- Bytes in the store that no image has, or will have when its upload ends.
        CREATE TABLE leftover (
            upload TEXT PRIMARY KEY, objects INTEGER NOT NULL,
            -- Nothing is on its way there any more.
            is_due INTEGER NOT NULL);
        """,
        """
        CREATE TABLE task (
            id TEXT PRIMARY KEY, type TEXT NOT NULL, status TEXT NOT NULL, image_id TEXT, owner TEXT, user_id TEXT,
            input TEXT NOT NULL, message TEXT NOT NULL, created_at INTEGER NOT NULL, updated_at INTEGER NOT NULL,
            -- NULL as long as it goes on.
            expires_at INTEGER);
        CREATE INDEX task_image ON task(image_id);
        CREATE INDEX task_created ON task(created_at, id);
        CREATE INDEX task_expires ON task(expires_at);
        -- The definitions that every installation begins with: what administrators delete does not come back.
        CREATE TABLE stock (loaded_at INTEGER NOT NULL);
        """,
        """
        -- Values may be longer than what PostgreSQL takes into an index.
        DROP INDEX property_name;
        CREATE INDEX property_start ON property(name, substr(value, 1, 100));
        """,
        """
        -- Which stores have the bytes of an image, are to get them, or did not.
        CREATE TABLE location (
            image_id TEXT NOT NULL REFERENCES image(id),
            -- The number of a storage policy; -1 for the one that images were in before there was a choice.
            store INTEGER NOT NULL,
            -- there, staged, fetched, awaited or failed
            state TEXT NOT NULL,
            -- Which objects of the store have them.
            upload TEXT, PRIMARY KEY (image_id, store));
        INSERT INTO location SELECT id, -1, CASE WHEN status = 'uploading' THEN 'staged' ELSE 'there' END, upload
            FROM image WHERE upload IS NOT NULL AND is_deleted = 0;
        ALTER TABLE image DROP COLUMN upload;
        ALTER TABLE leftover ADD COLUMN store INTEGER NOT NULL DEFAULT -1;
        ALTER TABLE task ADD COLUMN request_id TEXT;
        """,
        Operations.migration,
        """
        -- An administrator has deactivated it.
        ALTER TABLE image ADD COLUMN is_held INTEGER NOT NULL DEFAULT 0;
        """,
        Leases.migration,
        """
        -- The image that a client is sending the upload to; NULL for imports.
        ALTER TABLE leftover ADD COLUMN image_id TEXT;
        CREATE INDEX location_upload ON location(upload);
        -- Attempts now count only crashes; version 0.7 counted every interruption.
        UPDATE workflow SET attempts = 0;
        """,
        """
        -- The progress of the last import, or why it failed.
        ALTER TABLE image ADD COLUMN import_bytes INTEGER;
        ALTER TABLE image ADD COLUMN import_total_bytes INTEGER;
        ALTER TABLE image ADD COLUMN import_error TEXT;
        -- The catalog entry that the image was pulled from, and the published checksum of that build.
        ALTER TABLE image ADD COLUMN catalog_name TEXT;
        ALTER TABLE image ADD COLUMN catalog_checksum TEXT;
        CREATE INDEX image_catalog ON image(catalog_name);
        """,
        Operations.waitsMigration,
        TrashItem.migration,
        AddedOutbox.migration,
    ]
}
