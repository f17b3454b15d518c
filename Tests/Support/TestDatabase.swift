import Glibc
import SQL

/// A database for one test: a file, or a schema on the server that `RINGFORT_TEST_DATABASE` names (`postgresql://...`). Gone with the test.
package final class TestDatabase: Sendable {
    /// For `Database` and the services.
    package let path: String

    /// Nobody else's: for files that go with it.
    package let name: String

    /// `nil`: the tests run on SQLite.
    package static let server = getenv("RINGFORT_TEST_DATABASE").map { String(cString: $0) }

    package init() {
        name = "ringfort_test_\(getpid())_\(UInt64.random(in: .min ... .max))"
        path = Self.server.map { [name] in "\($0)#\(name)" } ?? "/tmp/\(name).db"
    }

    deinit {
        guard Self.server != nil else {
            for suffix in ["", "-wal", "-shm"] { unlink(path + suffix) }
            return
        }
        _ = try? Database(path: "\(path)_end", migrations: []).write { rows in
            for name in [name, "\(name)_end"] { try rows.run("DROP SCHEMA IF EXISTS \"\(name)\" CASCADE") }
        }
    }
}
