package import JSON
import LocalNode

extension AuditSearch.Page {
    /// Searches all projects' records through a node's route, which returns few at a time.
    ///
    /// - Parameter fetch: returns the response to a query.
    package static func collect(
        _ filters: [String: String], limit: Int, fetch: ([(name: String, value: String)]) throws -> JSONValue
    ) throws -> AuditSearch.Page {
        var page = AuditSearch.Page()
        var query = filters
        query["all_projects"] = "true"
        repeat {
            query["limit"] = String(limit - page.records.count)
            let response = try fetch(query.sorted { $0.key < $1.key }.map { (name: $0.key, value: $0.value) })
            page.next = response["next"]?.string
            guard let records = response["records"]?.array, page.next == nil || page.next != query["marker"] else {
                throw CommandError("the cloud sent an unexpected page of the audit log")
            }
            page.records += records
            let warnings = (response["warnings"]?.array ?? []).compactMap(\.string)
            let known = page.warnings
            page.warnings += warnings.filter { !known.contains($0) }
            query["marker"] = page.next
        } while page.next != nil && page.records.count < limit
        return page
    }
}
