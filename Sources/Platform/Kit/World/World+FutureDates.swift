package import SQL

extension World {
    /// A date that is further ahead than this comes from a wrong clock.
    package static let maxLead = Duration.seconds(900).microseconds
    /// A step back of up to a day is believed, so a row that is no further ahead may be right and the clock wrong.
    private static let maxStep = Duration.seconds(86_400).microseconds + maxLead

    /// Whether a table has a `created_at` in the future.
    package func hasFutureDates(in table: String, _ rows: SQLConnection) throws -> Bool {
        try rows.row("SELECT 1 FROM \(table) WHERE created_at > ? LIMIT 1", [.integer(latest + Self.maxStep)]) != nil
    }

    /// Dates those rows just before now, in their order. Otherwise they would count as newer than all that follow.
    package func correctFutureDates(in table: String, _ rows: SQLConnection) throws {
        let now = latest
        let future = try rows.rows(
            "SELECT id FROM \(table) WHERE created_at > ? ORDER BY created_at DESC", [.integer(now + Self.maxStep)])
        for (index, row) in future.enumerated() {
            try rows.run(
                "UPDATE \(table) SET created_at = ? WHERE id = ?", [.integer(now - 1 - Int64(index)), row["id"]])
        }
    }
}
