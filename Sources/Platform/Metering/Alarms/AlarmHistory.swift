import JSON
import PlatformKit
import SQL

/// The changes of one alarm, or of all that a caller may see. They are read in batches, and only as far as a page needs.
struct AlarmHistory {
    private static let batchSize = 200

    private let database: Database
    private var condition = "1 = 1"
    private var values: [SQLValue] = []

    init(database: Database, rights: Rights, alarmID: String? = nil) {
        self.database = database
        if !rights.readsAll { (condition, values) = ("project_id = ?", [.text(rights.project)]) }
        if let alarmID { (condition, values) = (condition + " AND alarm_id = ?", values + [.text(alarmID)]) }
    }

    func isEmpty() throws -> Bool { try read("LIMIT 1").isEmpty }

    /// Enough matches for `Listing` to make a page of: the marker, the page, and one more if there is one.
    func page(order: [String], marker: String? = nil, limit: Int?, where matches: (JSONValue) -> Bool) throws
        -> [JSONValue]
    {
        let isAscending = order == ["timestamp"] || order == ["timestamp:asc"]
        let isByTime = isAscending || order.isEmpty || order == ["timestamp:desc"]
        let wanted = isByTime ? min(max(limit ?? .max, 1), Limits.page) + 2 : Limits.alarmChangesPerProject + 1
        let (beyond, direction) = isAscending ? (">", "ASC") : ("<", "DESC")
        var last = try marker.flatMap { try isByTime ? read("AND id = ?", [.text($0)]).first : nil }
        var found = last.map { [$0.document] } ?? []
        while found.count < wanted {
            let after = last == nil ? "" : "AND created_at \(beyond)= ? AND (created_at <> ? OR id > ?)"
            let key: [SQLValue] = last.map { [.int($0.createdAt), .int($0.createdAt), .text($0.id)] } ?? []
            let batch = try read("\(after) ORDER BY created_at \(direction), id LIMIT \(Self.batchSize)", key)
            found += batch.map(\.document).filter(matches)
            guard batch.count == Self.batchSize else { break }
            last = batch.last
        }
        guard isByTime || found.count < wanted else {
            throw Fault.input("more than \(Limits.alarmChangesPerProject) changes can only be sorted by timestamp")
        }
        return found
    }

    private func read(_ rest: String, _ more: [SQLValue] = []) throws -> [AlarmChange] {
        try database.read { try AlarmChange.all(where: "\(condition) \(rest)", values + more, in: $0) }
    }
}
