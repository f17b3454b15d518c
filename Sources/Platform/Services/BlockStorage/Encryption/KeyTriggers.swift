/// The statements with which a database engine maintains `KeyReferences`.
///
/// A trigger that exists is left alone, so a changed definition needs a new name. Malformed JSON fails no write.
protocol KeyTriggers {
    var table: String { get }
    /// Selects the `name` of each trigger.
    var listing: String { get }
    /// Creates what all sources need besides the table. Safe to repeat.
    var preparation: String { get }
    /// The end of a query, from a table in its `FROM` on, for the key ids in a JSON text as `found.value`.
    func keys(in json: String) -> String
    func triggers(for source: KeyReferences.Source) -> [String]
}

extension KeyReferences.Source {
    var trigger: String { "key_reference_\(name)" }
}

extension KeyTriggers {
    /// Users' metadata can have a `key_id` too, and one that is too long for an index.
    fileprivate var isShort: String { "length(found.value) <= 255" }

    func installation(for sources: [KeyReferences.Source]) -> [String] {
        var statements = [
            """
            CREATE TABLE IF NOT EXISTS \(table) (
                source TEXT NOT NULL, holder_id TEXT NOT NULL, key_id TEXT NOT NULL,
                PRIMARY KEY (source, holder_id, key_id))
            """,
            "CREATE INDEX IF NOT EXISTS key_reference_by_key ON \(table) (key_id)", preparation,
        ]
        for source in sources {
            statements += triggers(for: source)
            statements.append("DELETE FROM \(table) WHERE source = '\(source.name)'")
            statements.append(insertion(source, row: source.table, from: "\(source.table),"))
        }
        return statements
    }

    fileprivate func insertion(_ source: KeyReferences.Source, row: String, from tables: String = "") -> String {
        """
        INSERT INTO \(table) SELECT DISTINCT '\(source.name)', \(row).id, found.value
        FROM \(tables) \(keys(in: "\(row).\(source.column)"))
        """
    }

    fileprivate func deletion(_ source: KeyReferences.Source, ids: String) -> String {
        "DELETE FROM \(table) WHERE source = '\(source.name)' AND holder_id IN (\(ids))"
    }
}

struct SQLiteKeyTriggers: KeyTriggers {
    /// Every release skips tables whose names begin with `sqlite` when it restores, recovers or moves a database.
    /// Under another name, it would load these rows into a database that lacks the table, or has derived them already.
    let table = "sqlitederived_key_reference"
    let listing = "SELECT name FROM sqlite_master WHERE type = 'trigger'"
    var preparation: String { "CREATE VIEW IF NOT EXISTS key_reference AS SELECT * FROM \(table)" }

    func keys(in json: String) -> String {
        """
        json_tree(iif(json_valid(\(json)), \(json), NULL)) AS found
        WHERE found.key = 'key_id' AND found.type = 'text' AND \(isShort)
        """
    }

    func triggers(for source: KeyReferences.Source) -> [String] {
        let (create, column) = ("CREATE TRIGGER IF NOT EXISTS \(source.trigger)", source.column)
        let insert = insertion(source, row: "NEW")
        return [
            // INSERT OR REPLACE runs no trigger for the row that it deletes.
            "\(create) AFTER INSERT ON \(source.table) BEGIN \(deletion(source, ids: "NEW.id")); \(insert); END",
            """
            \(create)_update AFTER UPDATE ON \(source.table) WHEN NEW.id <> OLD.id OR NEW.\(column) IS NOT OLD.\(column)
            BEGIN \(deletion(source, ids: "OLD.id, NEW.id")); \(insert); END
            """,
            "\(create)_delete AFTER DELETE ON \(source.table) BEGIN \(deletion(source, ids: "OLD.id")); END",
        ]
    }
}

struct PostgreSQLKeyTriggers: KeyTriggers {
    /// A cloud backup copies only the tables that migrations have made.
    let table = "key_reference"
    let listing = """
        SELECT tgname AS name FROM pg_trigger JOIN pg_class ON pg_class.oid = tgrelid
        JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE nspname = current_schema()
        """

    /// jsonb cannot hold U+0000.
    var preparation: String {
        function(
            "key_ids(document text) RETURNS SETOF text",
            #"""
            RETURN QUERY SELECT item #>> '{}' FROM jsonb_path_query(
                replace(document, E'\\u0000', E'\\ufffd')::jsonb, 'strict $.**.key_id') AS item
            WHERE jsonb_typeof(item) = 'string';
            EXCEPTION WHEN data_exception THEN RETURN;
            """#)
    }

    func keys(in json: String) -> String { "key_ids(\(json)) AS found (value) WHERE \(isShort)" }

    func triggers(for source: KeyReferences.Source) -> [String] {
        // The columns of OLD are NULL for an INSERT, and those of NEW for a DELETE.
        let body = """
            IF (NEW.id, NEW.\(source.column)) IS DISTINCT FROM (OLD.id, OLD.\(source.column)) THEN
                \(deletion(source, ids: "OLD.id, NEW.id")); \(insertion(source, row: "NEW"));
            END IF;
            RETURN NULL;
            """
        return [
            function("\(source.trigger)() RETURNS trigger", body),
            // INSERT is last, because `INSERT OR` would be translated as a conflict clause.
            """
            CREATE TRIGGER \(source.trigger) AFTER UPDATE OR DELETE OR INSERT ON \(source.table)
            FOR EACH ROW EXECUTE FUNCTION \(source.trigger)()
            """,
        ]
    }

    /// It keeps its search path, because a restore writes through the connection of another service.
    private func function(_ signature: String, _ body: String) -> String {
        """
        CREATE OR REPLACE FUNCTION \(signature) LANGUAGE plpgsql SET search_path FROM CURRENT
        AS 'BEGIN \(body.replacing("'", with: "''")) END'
        """
    }
}
