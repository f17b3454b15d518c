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
        let unexpected = "the cloud sent an unexpected page of the audit log"
        var query = filters
        query["all_projects"] = "true"
        repeat {
            query["limit"] = String(limit - page.records.count)
            let response = try fetch(query.sorted { $0.key < $1.key }.map { (name: $0.key, value: $0.value) })
            let found: AuditSearch.Page
            do { found = try response.read() } catch { throw CommandError("\(unexpected): \(error)") }
            guard found.next == nil || found.next != query["marker"] else { throw CommandError(unexpected) }
            page.next = found.next
            page.records += found.records
            let known = page.warnings
            page.warnings += found.warnings.filter { !known.contains($0) }
            query["marker"] = page.next
        } while page.next != nil && page.records.count < limit
        return page
    }
}
