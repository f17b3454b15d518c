import SQL
import TestDatabases
import Testing

struct JSONConditionTests {
    @Test func conditionsMatchWholeValuesInTheirPlace() throws {
        let place = TestDatabase()
        defer { withExtendedLifetime(place) {} }
        let database = try Database(path: place.path, migrations: ["CREATE TABLE a (id INTEGER, document TEXT)"])
        let documents: [SQLValue] = [
            #"{"disks": [{"id": "one", "size": 1}, {"id": "two"}]}"#, #"{"note": "one", "odd": "\u0000"}"#,
            #"["one", "gr\u00fcn", "50%"]"#, nil,
        ]
        try database.write { rows in
            for (id, document) in documents.enumerated() {
                try rows.run("INSERT INTO a VALUES (?, ?)", [.integer(Int64(id)), document])
            }
        }
        func ids(_ function: String, _ value: SQLValue) throws -> [Int64?] {
            let sql = "SELECT id FROM a WHERE \(function)(a.document, ?) AND id < 9 ORDER BY id"
            return try database.read { try $0.rows(sql, [value]) }.map { $0.integer("id") }
        }
        #expect(try ids("json_contains", #"{"disks": [{"id": "one"}]}"#) == [0])
        #expect(try ids("json_contains", #"{"disks": [{"id": "two", "size": 1}]}"#) == [])
        #expect(try ids("json_contains", #"{"note": "ONE"}"#) == [])
        #expect(try ids("json_contains", #"{"odd": "\u0000"}"#) == [1])
        #expect(try ids("json_contains", #"["grün", "one"]"#) == [2])
        #expect(try ids("json_contains", #""one""#) == [2])
        #expect(try ids("json_has", "one") == [2])
        #expect(try ids("json_has", "%") == [])
        #expect(try ids("NOT json_has", "note") == [0, 2])
    }
}
