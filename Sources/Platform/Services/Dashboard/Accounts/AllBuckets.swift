import JSON
import PlatformKit

/// The buckets of all accounts, for administrators. The id of each is `account/bucket`.
struct AllBuckets {
    let page: Page

    private typealias Account = (id: String, name: String, isProject: Bool)

    static let panel = "all-buckets"
    /// Listings that one request reads, and the buckets in each.
    private static let maxListings = 200
    private static let listingSize = 1000
    private static let maxProjects = 10_000

    private var store: StoreAccess { page.visit.dashboard.configuration.store }

    func item(_ id: String) throws -> JSONValue {
        let (wanted, bucket) = id.splitAtFirstSlash
        guard let account = try accounts().first(where: { $0.id.utf8.elementsEqual(wanted.utf8) }), !bucket.isEmpty
        else { throw Fault(404, "There is no such bucket.") }
        return row(["name": .string(bucket)], in: account)
    }

    /// Up to `limit` matches after `marker`, and the next marker. `account/` stands for the start of that account.
    func list(after marker: String?, limit: Int, where matches: (JSONValue) -> Bool) throws -> (
        items: [JSONValue], next: String?
    ) {
        var (first, after) = (marker ?? "").splitAtFirstSlash
        var rest = try accounts().drop { $0.id.utf8.lexicographicallyPrecedes(first.utf8) }
        if rest.first?.id != first { after = "" }
        var found: [JSONValue] = []
        for _ in 0..<Self.maxListings {
            guard let account = rest.first else { break }
            let buckets = try buckets(of: account, after: after)
            found += buckets.map { row($0, in: account) }.filter(matches)
            if found.count > limit { return (Array(found.prefix(limit)), found[limit - 1]["id"]?.string) }
            if let last = buckets.last, buckets.count == Self.listingSize {
                after = last.at(["name"]).plain
            } else {
                rest.removeFirst()
                after = ""
            }
        }
        return (found, rest.first.map { "\($0.id)/\(after)" })
    }

    private func row(_ bucket: JSONValue, in account: Account) -> JSONValue {
        bucket.with([
            JSONMember("id", .string("\(account.id)/\(bucket.at(["name"]).plain)")),
            JSONMember("account", .string(account.id)), JSONMember("account_name", .string(account.name)),
            JSONMember("is_project", .bool(account.isProject)),
        ])
    }

    private func buckets(of account: Account, after marker: String) throws -> [JSONValue] {
        let api = APIClient(
            site: page.visit.site, store: page.visit.dashboard.configuration.store, request: page.request)
        api.accountKeys = try store.grant(page.session.token, account.id)
        let query = "format=json&limit=\(Self.listingSize)&marker=\(RequestTarget.encoded(marker))"
        // The grant ends with its client.
        defer { withExtendedLifetime(api) {} }
        do {
            return try api.json("GET", "/v1/AUTH_\(RequestTarget.encoded(account.id))?\(query)").elements
        } catch let fault as Fault where fault.status == 404 || fault.status == 410 {
            return []
        }
    }

    /// Those of the store's users and those of projects, in the order of their ids.
    private func accounts() throws -> [Account] {
        let names = try store.accounts(page.session.token)
        let projects = try Resources(page: page, panel: try page.panel("projects"), scope: page.scope)
            .list(limit: Self.maxProjects).items
        var all: [Account] = projects.map { ($0.at(["id"]).plain, $0.at(["name"]).plain, true) }
        let ids = Set(all.map(\.id))
        all += names.filter { !ids.contains($0) }.map { ($0, $0, false) }
        return all.sorted { $0.id.utf8.lexicographicallyPrecedes($1.id.utf8) }
    }
}
