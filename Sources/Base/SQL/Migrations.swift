/// A database's migrations, split by whether they count.
///
/// A release refuses a database with more migrations than it knows. A script that begins with
/// `CREATE TABLE IF NOT EXISTS` is not counted, and runs at every start after the others. So the previous release still
/// opens the database, and ignores that table.
struct Migrations {
    let counted, repeated: [String]

    init(_ scripts: [String]) {
        func isRepeated(_ script: String) -> Bool { script.hasPrefix("CREATE TABLE IF NOT EXISTS ") }
        counted = scripts.filter { !isRepeated($0) }
        repeated = scripts.filter(isRepeated)
    }
}
