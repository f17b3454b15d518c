import JSON
import PlatformKit

/// Sorts and pages documents by `sort=field:direction`, `marker` and `limit`.
struct Listing {
    /// The field that identifies a document.
    let key: String
    /// The default for `sort`.
    let order: [String]

    func page(_ documents: [JSONValue], _ call: Call) throws -> Reply {
        guard let asked = Int(call.query("limit") ?? "\(Limits.page)"), asked > 0 else {
            throw Fault.invalid("Invalid pagination: limit must be a positive integer")
        }
        var rest = try sorted(documents, by: call.values("sort"))[...]
        if let marker = call.query("marker") {
            guard let index = rest.firstIndex(where: { $0.field(key).string == marker }) else {
                throw Fault.invalid("Invalid pagination: the marker is not in the list")
            }
            rest = rest[(index + 1)...]
        }
        let items = rest.prefix(min(asked, Limits.page))
        var reply = Reply(200, .array(Array(items)))
        if items.count < rest.count, let last = items.last?.field(key).string {
            reply.headers.append(("Link", "<\(call.url(with: [("marker", last)]))>; rel=\"next\""))
        }
        return reply
    }

    func sorted(_ documents: [JSONValue], by given: [String]) throws -> [JSONValue] {
        let terms = try ((given.isEmpty ? order : given) + [key]).map { term -> (field: String, isAscending: Bool) in
            let parts = term.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            guard documents.isEmpty || documents.contains(where: { $0.has(parts[0]) }),
                parts.count == 1 || ["asc", "desc"].contains(parts[1])
            else { throw Fault.invalid("Invalid pagination: cannot sort by \(term.prefix(100))") }
            return (parts[0], parts.count == 1 || parts[1] == "asc")
        }
        let keyed = documents.map { document in (document, terms.map { document.field($0.field) }) }
        return keyed.sorted { left, right in
            for (index, term) in terms.enumerated() where left.1[index] != right.1[index] {
                let (first, second) = (left.1[index], right.1[index])
                let isLess = Comparison.lt.holds(first, second) || first == .null
                return isLess == term.isAscending
            }
            return false
        }.map { $0.0 }
    }
}
