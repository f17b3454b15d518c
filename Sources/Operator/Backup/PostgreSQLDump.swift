import Daemon
import Glibc
import LocalNode
import SQL

/// Copies the services' schemas out of and into a PostgreSQL database, with `pg_dump` and `pg_restore`.
struct PostgreSQLDump {
    /// The dump's name in a backup.
    static let fileName = "postgresql.dump"

    let url: String

    /// Dumps every service's schema as of one moment. Returns the schemas; with none, no file is written.
    func write(to path: String) throws -> [String] {
        let schemas = try DatabaseBackup.serviceSchemas(at: url)
        guard !schemas.isEmpty else { return [] }
        let selection = schemas.map { "--schema=\"\($0.replacing("\"", with: "\"\""))\"" }
        try run(
            "pg_dump", ["--format=custom"] + selection, redirecting: STDOUT_FILENO, to: try FileStream(creating: path))
        return schemas
    }

    /// Loads a dump in one transaction, into a database that has no service's schema yet.
    func load(from path: String) throws {
        let present = try DatabaseBackup.serviceSchemas(at: url)
        guard present.isEmpty else {
            throw CommandError(
                "the PostgreSQL database already has the schemas \(present.joined(separator: ", ")). Name an empty "
                    + "database to load the backup into, or add --keep-database to use this one as it is")
        }
        // Without --dbname it prints SQL. The connection parameters come from the environment.
        let options = ["--single-transaction", "--no-owner", "--no-privileges", "--dbname=application_name=ringfort"]
        try run("pg_restore", options, redirecting: STDIN_FILENO, to: try FileStream(reading: path))
    }

    /// Throws unless the database has the services' data.
    func expectSchemas() throws {
        guard try DatabaseBackup.serviceSchemas(at: url).isEmpty else { return }
        throw CommandError("the PostgreSQL database has no service data: restore without --keep-database to load it")
    }

    private func run(_ program: String, _ options: [String], redirecting stream: Int32, to file: FileStream) throws {
        let connection = try DatabaseBackup.environment(for: url)
        let inherited = ProcessEnvironment.all.filter { entry in connection[String(entry.prefix { $0 != "=" })] == nil }
        defer { withExtendedLifetime(file) {} }
        let child: SpawnedProcess
        do {
            child = try SpawnedProcess(
                program, arguments: [program, "--no-password"] + options,
                environment: inherited + connection.map { "\($0)=\($1)" },
                descriptors: [stream: .duplicate(file.descriptor)], isolation: .none)
        } catch {
            throw CommandError(
                "cannot run \(program): \(CommandError.systemText(error.code)). Install postgresql-client")
        }
        guard child.wait() else { throw CommandError("\(program) failed; see its message above") }
    }
}
