import HTTPClient
import JSON
import PlatformKit

/// Changes one lifecycle, CORS or replication rule of a bucket. The S3 API takes only the whole document, so the
/// other rules are read and written back as they are.
struct BucketRules {
    let api: APIClient
    /// Its `list` reads the document, and picks the root element and then the rules.
    let panel: Panel
    let scope: Scope

    /// A setting of the lifecycle rules that travels beside the document, and is reset if it is left out.
    private static let keptHeader = "x-amz-transition-default-minimum-object-size"

    /// Adds `new` if there is no `old`, and removes `old` if there is no `new`.
    func replace(_ old: JSONValue?, with new: JSONValue?) throws {
        guard let call = panel.list, call.key.count == 2 else { throw DefinitionError("\(panel.id) lists no rules") }
        let (path, root, name) = (try call.path.url(in: scope), call.key[0], call.key[1])
        var (document, headers): (JSONValue, APIClient.Headers) = (.object([]), [])
        do {
            let response = try api.send("GET", path)
            document = try JSONValue(xml: response.body).at([root])
            if let value = response.header(Self.keptHeader) { headers.append((Self.keptHeader, value)) }
        } catch let fault as Fault where fault.status == 404 {}
        var rules = document.at([name]).elements
        var place = rules.count
        if let old {
            guard let index = rules.firstIndex(of: old) else {
                throw Fault.conflict("The rule has been changed meanwhile. Reload the page.")
            }
            rules.remove(at: index)
            place = index
        }
        if let new { rules.insert(new, at: place) }
        guard !rules.isEmpty else {
            try api.json("DELETE", path)
            return
        }
        let members = (document.members ?? []).filter { $0.name != name } + [JSONMember(name, .array(rules))]
        let changed = JSONValue.object([JSONMember(root, .object(members))])
        try api.json("PUT", path, body: .string(changed.xml), headers: headers)
    }
}
