import JSON
import PlatformKit

/// A page for a signed-in user while it is put together, and the layout around it.
final class Page {
    let visit: Visit
    let session: Session
    let credentials: Credentials
    /// The session's variables.
    let scope: Scope
    /// Whether something on the page is in a passing state, so that the browser looks again soon.
    var isBusy = false
    /// The names of linked resources by panel and id; `nil` for one that the user cannot see.
    var linkedNames: [[String]: String?] = [:]
    var changedObjects = 0
    /// Cookies for the response.
    var headers: APIClient.Headers = []
    private var menuCount = 0

    var request: WebRequest { visit.request }
    var api: APIClient { visit.api }
    var pageSize: Int { min(max(Int(scope["$settings"]["rows"]?.plain ?? "") ?? 50, 1), 200) }
    var csrfToken: String { credentials.csrfToken }

    init(visit: Visit, session: Session, credentials: Credentials) {
        self.visit = visit
        self.session = session
        self.credentials = credentials
        var scope = session.scope
        let settings = visit.dashboard.cookies.read(.settings, in: visit.request)
        scope["$settings"] = (try? JSONValue(parsing: Array((settings ?? "").utf8))) ?? JSONValue.null
        scope["$authority"] = .bool(visit.dashboard.configuration.authority != nil)
        self.scope = scope
    }

    func has(_ service: String?) -> Bool { service.map { scope["$has"][$0] != nil } ?? true }

    func isOffered(_ panel: Panel) -> Bool { has(panel.service) && panel.condition.holds(in: scope) }

    func panel(_ id: String) throws -> Panel {
        guard let panel = visit.site.panels[id], has(panel.service) else { throw Fault(404, "There is no such page.") }
        guard isOffered(panel) else {
            throw Fault(403, "Your \(session.hasOnlyS3 ? "policies" : "roles here") do not give access to this page.")
        }
        return panel
    }

    /// A new id for a popup menu.
    func menuID() -> String {
        menuCount += 1
        return "menu-\(menuCount)"
    }

    func failure(_ fault: Fault) throws -> WebResponse {
        let title = fault.status == 404 ? "Not found" : fault.status == 403 ? "Not allowed" : "That did not work"
        let status = fault.status == 401 ? 403 : fault.status
        return try render(
            ["title": title], [["template": "notice", "pieces": pieces(of: fault.message)]], status: status)
    }

    /// `heading` has the title, crumbs and actions; `blocks` each name their template.
    func render(_ heading: View, _ blocks: [View], panel: Panel? = nil, isLive: Bool = false, status: UInt16 = 200)
        throws -> WebResponse
    {
        let cookies = visit.dashboard.cookies
        let message = request.isScripted ? nil : cookies.read(.message, in: request)
        var view = heading
        view.set("blocks", blocks)
        view.set("groups", navigation(current: panel))
        view.set("scopes", session.isOfStoreUser ? [] : scopes() + ownAccount())
        view.set("scope", session.text(session.project == nil ? "domain" : "project", "name"))
        view.set("scopeKind", session.details["domain"] == nil ? "Project" : "Domain")
        if let account = session.account {
            view.set("scope", account.name)
            view.set("scopeKind", "Account")
            view.set("isStoreUser", account.isOwn)
            view.set("isMinIOUser", account.hints != nil)
        }
        if visit.dashboard.manual != nil {
            let page = panel.flatMap { visit.site.panels.entry(of: $0.id)?.manual }
            view.set("manual", Manual.address(of: page ?? "index"))
        }
        view.set("user", session.details.at(["user", "login"]).string ?? session.userName)
        view.set("csrf", csrfToken)
        view.set("message", message)
        view.set("refresh", isLive ? (isBusy ? "2" : "10") : nil)
        var response = try visit.site.assets.render("page", view, status: status)
        if message != nil { response.headers.append(try cookies.header(.message, nil, for: request)) }
        return response
    }

    private func navigation(current: Panel?) -> [View] {
        // A panel without an entry belongs to the one that its pages lead up to.
        let above = (try? current?.up.last?.url(in: scope))?.dropFirst(Address.root.count).prefix { $0 != "?" }
        return visit.site.panels.navigation.compactMap { group -> View? in
            let links = group.entries.compactMap { entry -> View? in
                guard let first = panels(of: entry).first else { return nil }
                return [
                    "title": entry.title, "icon": entry.icon,
                    "href": Address.of(first.id == "overview" ? "" : first.id),
                    "isCurrent": entry.panels.contains { $0 == current?.id || $0[...] == above },
                ]
            }
            return links.isEmpty ? nil : ["title": group.title, "links": links]
        }
    }

    /// Tabs for the panels that share an entry in the navigation with this one.
    func siblings(of panel: Panel) -> View? {
        let panels = visit.site.panels.entry(of: panel.id).map { self.panels(of: $0) } ?? []
        let tabs = panels.map { other -> View in
            ["title": other.title, "href": Address.of(other.id), "isCurrent": other.id == panel.id]
        }
        return tabs.count > 1 ? ["tabs": tabs] : nil
    }

    private func panels(of entry: NavigationGroup.Entry) -> [Panel] {
        entry.panels.compactMap { visit.site.panels[$0] }.filter(isOffered)
    }

    /// The account that a user of the store can switch to.
    private func ownAccount() -> [View] {
        guard let account = try? visit.dashboard.configuration.store.ownAccount(session.token) else { return [] }
        let choice: View = [
            "name": "\(account) (account)", "href": Address.of("switch", [("account", account)]),
            "isCurrent": session.account?.id == account,
        ]
        return [choice]
    }

    /// The projects and domains that the user can switch to.
    private func scopes() -> [View] {
        ["project", "domain"].flatMap { kind -> [View] in
            let choices = (try? api.json("GET", "/identity/v3/auth/\(kind)s"))?["\(kind)s"]?.elements ?? []
            return choices.map { choice in
                let id = choice["id"]?.string
                return [
                    "name": choice["name"]?.string, "isDomain": kind == "domain",
                    "href": Address.of("switch", [(kind, id)]), "isCurrent": id == session.text(kind, "id"),
                ]
            }
        }
    }
}
