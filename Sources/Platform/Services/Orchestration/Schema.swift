import PlatformKit

/// The tables of the service. Released migrations never change; add new ones at the end.
enum Schema {
    /// Times are microseconds since 1970. Columns named `sealed` and `last_good` hold encrypted JSON.
    static let migrations = [
        Leases.migration,
        """
        CREATE TABLE stack (
            id TEXT PRIMARY KEY, name TEXT NOT NULL, project_id TEXT NOT NULL, root_id TEXT NOT NULL, parent_id TEXT,
            parent_resource TEXT, depth INTEGER NOT NULL, owner TEXT NOT NULL, base_url TEXT NOT NULL,
            action TEXT NOT NULL, status TEXT NOT NULL, reason TEXT NOT NULL, description TEXT NOT NULL,
            tags TEXT NOT NULL, timeout_minutes INTEGER, rolls_back INTEGER NOT NULL, trust_id TEXT,
            generation INTEGER NOT NULL, parent_generation INTEGER NOT NULL, cancellation TEXT,
            started_at INTEGER NOT NULL, created_at INTEGER NOT NULL, updated_at INTEGER, deleted_at INTEGER);
        CREATE INDEX stack_by_project ON stack (project_id, name);
        CREATE INDEX stack_by_root ON stack (root_id);
        CREATE INDEX stack_by_parent ON stack (parent_id);
        CREATE INDEX stack_by_status ON stack (status);
        CREATE TABLE definition (
            stack_id TEXT PRIMARY KEY REFERENCES stack (id) ON DELETE CASCADE, sealed TEXT NOT NULL, last_good TEXT);
        CREATE TABLE resource (
            id TEXT PRIMARY KEY, stack_id TEXT NOT NULL REFERENCES stack (id) ON DELETE CASCADE, name TEXT NOT NULL,
            type_name TEXT NOT NULL, kind TEXT NOT NULL, physical_name TEXT NOT NULL, physical_id TEXT,
            is_in_doubt INTEGER NOT NULL, is_current INTEGER NOT NULL, is_external INTEGER NOT NULL,
            action TEXT NOT NULL, status TEXT NOT NULL, reason TEXT NOT NULL, generation INTEGER NOT NULL,
            requires TEXT NOT NULL, deletion_policy TEXT NOT NULL, sealed TEXT NOT NULL, started_at INTEGER NOT NULL,
            created_at INTEGER NOT NULL);
        CREATE INDEX resource_by_stack ON resource (stack_id, name);
        CREATE TABLE event (
            serial INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE,
            stack_id TEXT NOT NULL REFERENCES stack (id) ON DELETE CASCADE, name TEXT NOT NULL, type_name TEXT NOT NULL,
            physical_id TEXT NOT NULL, action TEXT NOT NULL, status TEXT NOT NULL, reason TEXT NOT NULL, sealed TEXT,
            created_at INTEGER NOT NULL);
        CREATE INDEX event_by_stack ON event (stack_id, serial);
        -- Hooks that the current operation has reached.
        CREATE TABLE hook (
            stack_id TEXT NOT NULL REFERENCES stack (id) ON DELETE CASCADE, resource_name TEXT NOT NULL,
            name TEXT NOT NULL, is_cleared INTEGER NOT NULL, PRIMARY KEY (stack_id, resource_name, name));
        CREATE TABLE signal (
            resource_id TEXT NOT NULL REFERENCES resource (id) ON DELETE CASCADE, id TEXT NOT NULL,
            sealed TEXT NOT NULL, created_at INTEGER NOT NULL, PRIMARY KEY (resource_id, id));
        """,
        Outbox.migration,
        """
        ALTER TABLE stack ADD COLUMN cleanup TEXT;
        CREATE INDEX resource_by_physical_id ON resource (physical_id);
        CREATE INDEX stack_by_trust ON stack (trust_id);
        -- Trusts that may exist although no stack uses them.
        CREATE TABLE loose_trust (id TEXT PRIMARY KEY, due_at INTEGER NOT NULL);
        """,
        """
        -- The resources that were current when an operation last succeeded. A rollback returns to them.
        CREATE TABLE accepted_resource (resource_id TEXT PRIMARY KEY REFERENCES resource (id) ON DELETE CASCADE);
        INSERT INTO accepted_resource SELECT id FROM resource
            WHERE is_current = 1 AND stack_id IN (SELECT stack_id FROM definition WHERE last_good = sealed);
        """,
    ]
}
