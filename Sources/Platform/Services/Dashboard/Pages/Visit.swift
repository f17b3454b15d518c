import HTTPServer
import JSON
import PlatformKit

/// One request on its worker thread: checks who sends it, finds its page and wraps that in the layout.
final class Visit {
    let request: WebRequest
    let site: Site
    let dashboard: Dashboard
    let api: APIClient

    init(_ request: WebRequest, site: Site, dashboard: Dashboard) {
        self.request = request
        self.site = site
        self.dashboard = dashboard
        api = APIClient(site: site, store: dashboard.configuration.store, request: request)
    }

    func respond() throws -> WebResponse {
        if request.method == "GET", let file = site.assets.file(for: request) { return file }
        try checkOrigin()
        if request.method == "GET", request.name.hasPrefix(Manual.prefix) {
            return dashboard.manual?.file(named: request.name) ?? .text(Fault(404, "There is no such page."))
        }
        let signIn = SignIn(visit: self)
        if request.name == "sign-in" { return try signIn.respond() }
        guard let credentials = dashboard.cookies.credentials(in: request), let session = try signIn.resume(credentials)
        else { return signIn.required() }
        api.session = session
        let page = Page(visit: self, session: session, credentials: credentials)
        var response: WebResponse
        do {
            response = try route(page, session)
            response.headers += page.headers
            let name = site.panels[request.name] == nil ? request.name : "{panel}"
            response.operation = "\(request.method) /\(name)"
        } catch {
            let fault = dashboard.fault(of: error)
            let isUpload = request.name == "upload" || request.method == "PUT"
            response = isUpload ? .text(fault) : try page.failure(fault)
        }
        // The cookie of a long transfer could arrive after the user has switched projects or signed out.
        if !request.isIdle, !request.isTransfer, !["switch", "sign-out"].contains(request.name) {
            // First, so that a cookie which the page has set wins.
            response.headers = signIn.renewal(of: session, credentials) + response.headers
        }
        response.user = session.userName
        return response
    }

    private func route(_ page: Page, _ session: Session) throws -> WebResponse {
        if request.method != "GET" {
            let given = request.head.string("x-csrf-token") ?? request.form["csrf"] ?? ""
            guard page.credentials.accepts(csrfToken: given) else {
                throw Fault(403, "This page is from an earlier session or another project. Reload it and try again.")
            }
        }
        switch (request.method, request.name) {
        case ("GET", ""): return try PanelPages(page: page, panel: try page.panel("overview")).respond()
        case ("POST", "sign-out"): return try SignIn(visit: self).signOut(session)
        case ("POST", "switch"): return try SignIn(visit: self).switchScope(session, page.credentials)
        case ("GET", "session"): return WebResponse(status: 204)
        case ("GET", "ca.pem"):
            guard let certificate = dashboard.configuration.authority else {
                throw Fault(404, "This node does not use the cluster's own certificate authority.")
            }
            return .attachment("ca.pem", body: certificate)
        case ("GET", "openrc") where session.account == nil: return ClientSettings(session: session).openrc
        case ("GET", "clouds.yaml") where session.account == nil: return ClientSettings(session: session).cloudsYAML
        case ("GET", "download"): return try ObjectTransfers.download(page)
        case ("PUT", "upload"): return try ObjectTransfers(page: page).upload()
        case ("POST", "upload"): return try ObjectTransfers(page: page).changeMultipartUpload()
        case ("GET", _), ("POST", _), ("PUT", _):
            let panel = try page.panel(request.name)
            if request.query["action"] != nil { return try ActionPages(page: page, panel: panel).respond() }
            if request.method == "GET" { return try PanelPages(page: page, panel: panel).respond() }
        default: break
        }
        throw Fault(405, "This page does not take \(request.method) requests.")
    }

    private func checkOrigin() throws {
        let configuration = dashboard.configuration
        let reached = ["http://", "https://"].map { Address.normalized($0 + request.host) }
        if let store = configuration.storeOrigin, reached.contains(Address.normalized(store)) {
            throw Fault(
                403,
                "The dashboard is not served at the object store's address, where uploaded pages could take over a "
                    + "session. Give the cloud port an address of its own with --cloud-public-url.")
        }
        guard request.method != "GET" else { return }
        // SameSite cookies are also sent from other ports of this host, such as the store's.
        let own = reached + [configuration.publicOrigin].compactMap { $0.map(Address.normalized) }
        let isOwn = request.head.string("sec-fetch-site").map { $0 == "same-origin" }
        guard isOwn ?? request.head.string("origin").map({ own.contains($0) }) ?? true else {
            throw Fault(403, "The request came from another site.")
        }
    }

    /// Sends the browser to another page, on which it sees `message`.
    func proceed(to address: String, message: String? = nil) throws -> WebResponse {
        var response =
            request.isScripted ? WebResponse(status: 204, headers: [("Location", address)]) : .redirect(address)
        if let message {
            let short = String(String.UnicodeScalarView(message.unicodeScalars.prefix(300)))
            response.headers.append(try dashboard.cookies.header(.message, short, for: request))
        }
        return response
    }
}
