/// One row of a service's API: what is asked for, who may ask, what is done.
///
///     Route("GET", "/v3/users/{user}", .admin("identity:get_user"), users.show)
package struct Route: Sendable {
    package typealias Handler = @Sendable (Call) throws -> Reply

    enum Segment: Hashable, Sendable {
        case text(String)
        /// Anything, which the call has under this name.
        case parameter(String)
    }

    package let method: String
    package let path: String
    package var rule: Rule
    let segments: [Segment]
    /// Whether the handler takes the body while it comes (`Call.pipe`), however long it is.
    package let isStreaming: Bool
    package let handler: Handler
    /// `nil` for a handler that takes a bare `Call`, as in identity and images.
    package internal(set) var signature: RouteSignature?
    package internal(set) var actions: [RouteAction] = []

    /// - Parameters:
    ///   - isStreaming: whether the handler takes the body while it comes (`Call.pipe`), however long it is.
    package init(
        _ method: String, _ path: String, _ rule: Rule, isStreaming: Bool = false, _ handler: @escaping Handler
    ) {
        self.isStreaming = isStreaming
        self.method = method
        self.path = path
        self.rule = rule
        self.handler = handler
        segments = path.split(separator: "/").map { part in
            part.first == "{" ? .parameter(String(part.dropFirst().dropLast())) : .text(String(part))
        }
    }

    /// The same route below another path, with another handler.
    package func prefixed(_ prefix: String, _ handler: @escaping Handler) -> Route {
        var route = Route(method, prefix + path, rule, isStreaming: isStreaming, handler)
        route.signature = signature
        route.actions = actions
        return route
    }

    func exists(in version: Microversion) -> Bool { signature?.exists(in: version) ?? true }
}

/// Who may use a route.
package struct Rule: Sendable {
    /// As policies and errors call it: `identity:list_users`. Empty where no token is needed.
    package let action: String
    /// Whether somebody may who is no administrator.
    package let allows: @Sendable (Caller, Call) -> Bool
    /// A condition that administrators must meet too, such as the scope of the token.
    package var accepts: @Sendable (Caller, Call) -> Bool = { _, _ in true }
    /// May throw another fault instead of the 403, such as 404 for a resource that the caller cannot see.
    package var beforeRefusal: @Sendable (Call) throws -> Void = { _ in }

    /// - Parameter allows: whether somebody may who is no administrator.
    package init(_ action: String, or allows: @escaping @Sendable (Caller, Call) -> Bool = { _, _ in false }) {
        self.action = action
        self.allows = allows
    }

    /// Throws unless the caller may use the route.
    package func authorize(_ caller: Caller, _ call: Call) throws {
        if accepts(caller, call), caller.isAdmin || allows(caller, call) { return }
        try beforeRefusal(call)
        throw Fault.forbidden(action)
    }

    /// The same callers, but only through another service of this process. That binds administrators too.
    package var throughService: Rule {
        var rule = self
        rule.accepts = { _, call in call.isByService && call.address == nil }
        return rule
    }

    /// Everybody, without a token.
    package static let open = Rule("")
    package var isOpen: Bool { action.isEmpty }

    /// Who works in a project, and does not only look on.
    package static func member(_ action: String) -> Rule {
        Rule(action) { caller, _ in caller.project != nil && !caller.roles.isDisjoint(with: ["member", "manager"]) }
    }

    /// Everybody with a token.
    package static func anybody(_ action: String) -> Rule { Rule(action) { _, _ in true } }
}

/// Finds the route of a request.
struct Router: Sendable {
    enum Match {
        case found(Route, parameters: [String: String])
        /// There are routes for the path, but not with this method.
        case otherMethods([String])
        case nothing
    }

    /// By the number of segments.
    private let routes: [Int: [Route]]

    init(_ routes: [Route]) { self.routes = Dictionary(grouping: routes) { $0.segments.count } }

    /// - Parameters:
    ///   - path: its segments, decoded.
    ///   - version: `nil`: any.
    func find(_ method: String, _ path: [String], in version: Microversion? = nil) -> Match {
        var best: (route: Route, parameters: [String: String])?
        var others: [String] = []
        for route in routes[path.count] ?? [] where version.map(route.exists) ?? true {
            guard let parameters = Self.match(route.segments, path) else { continue }
            // Where nothing else is said, HEAD is GET without the body.
            guard route.method == method || method == "HEAD" && route.method == "GET" else {
                others.append(route.method)
                continue
            }
            let isExact = route.method == method
            // Of the routes for several ranges of microversions, any version means the newest.
            if let other = best?.route, other.segments == route.segments, other.method == route.method {
                if route.signature?.until ?? 0 > other.signature?.until ?? 0 { best = (route, parameters) }
                continue
            }
            // What says more of the path comes first: /users/me before /users/{user}.
            if let best, (best.route.method == method, -best.parameters.count) >= (isExact, -parameters.count) {
                continue
            }
            best = (route, parameters)
        }
        if let best { return .found(best.route, parameters: best.parameters) }
        return others.isEmpty ? .nothing : .otherMethods(Array(Set(others)).sorted())
    }

    private static func match(_ segments: [Route.Segment], _ path: [String]) -> [String: String]? {
        var parameters: [String: String] = [:]
        for (segment, part) in zip(segments, path) {
            switch segment {
            case .text(let text): if text != part { return nil }
            case .parameter(let name): parameters[name] = part
            }
        }
        return parameters
    }
}

/// `<` and the like, for a preference of two parts.
private func >= (left: (Bool, Int), right: (Bool, Int)) -> Bool {
    left.0 == right.0 ? left.1 >= right.1 : left.0
}
