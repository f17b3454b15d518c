/// The tables of the service. Released migrations never change; add new ones at the end.
enum Schema {
    /// Times are seconds since 1970. A provider's `state` is JSON; see `Provider`.
    static let migrations = [
        """
        CREATE TABLE provider (
            id TEXT PRIMARY KEY, name TEXT NOT NULL UNIQUE, parent_id TEXT, root_id TEXT NOT NULL,
            generation INTEGER NOT NULL, state TEXT NOT NULL, updated_at INTEGER NOT NULL, revision INTEGER NOT NULL);
        CREATE INDEX provider_by_root ON provider (root_id);
        CREATE INDEX provider_by_revision ON provider (revision);
        -- One row, which counts the changes and deletions of providers.
        CREATE TABLE provider_changes (id TEXT PRIMARY KEY, revision INTEGER NOT NULL, deletions INTEGER NOT NULL);
        INSERT INTO provider_changes VALUES ('all', 0, 0);
        CREATE TABLE consumer (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, user_id TEXT NOT NULL, type TEXT NOT NULL,
            generation INTEGER NOT NULL, updated_at INTEGER NOT NULL);
        CREATE INDEX consumer_by_project ON consumer (project_id);
        CREATE TABLE allocation (
            consumer_id TEXT NOT NULL REFERENCES consumer (id), provider_id TEXT NOT NULL REFERENCES provider (id),
            resource_class TEXT NOT NULL, used INTEGER NOT NULL,
            PRIMARY KEY (consumer_id, provider_id, resource_class));
        CREATE INDEX allocation_by_provider ON allocation (provider_id);
        CREATE TABLE custom_name (kind TEXT NOT NULL, name TEXT NOT NULL, PRIMARY KEY (kind, name));
        """
    ]
}
