import SQL

/// Lets one of the nodes that share a database do a periodic job in each interval.
enum Round {
    /// Whether this call is the first in the current interval.
    static func claim(_ job: String, seconds: Int, now: Int, in database: Database) throws -> Bool {
        let start = SQLValue.int(Period.floor(now, to: seconds))
        return try database.write(locking: []) {
            try $0.run(
                "UPDATE job_round SET started_at = ? WHERE id = ? AND started_at != ?", [start, .text(job), start]) == 1
        }
    }
}
