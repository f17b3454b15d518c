import SQL
import TestDatabases
import Testing

final class RepeatedListTests {
    private let place = TestDatabase()

    @Test func aListHasWhatAnybodyHasWrittenSinceTheLastTime() throws {
        let migrations = ["CREATE TABLE thing (number INTEGER PRIMARY KEY)"]
        let own = try Database(path: place.path, migrations: migrations)
        let other = try Database(path: place.path, migrations: migrations)
        for count in Int64(1)...24 {
            try (count % 2 == 0 ? own : other).write { try $0.run("INSERT INTO thing VALUES (?)", [.integer(count)]) }
            // On one connection: the same again, another one, and the one that is asked first after the next write.
            for above in [0, 0, 1, 0] as [Int64] {
                let rows = try own.lookUp { try $0.rows("SELECT * FROM thing WHERE number > ?", [.integer(above)]) }
                #expect(rows.count == Int(count - above))
            }
        }
    }
}
