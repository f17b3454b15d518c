/// Describes one of the things that a route such as `POST /servers/{id}/action` does. The handler dispatches them.
package struct RouteAction: Sendable {
    /// The only member of the request's body.
    package let name: String
    /// Checked after the route's own rule.
    package let rule: Rule?
    /// The first and the last microversion that have it.
    package let first, last: Microversion?

    package init(_ name: String, _ rule: Rule? = nil, since first: Microversion? = nil, until last: Microversion? = nil)
    {
        self.name = name
        self.rule = rule
        self.first = first
        self.last = last
    }
}

extension Route {
    /// The same route, with the actions that its handler offers.
    package func offering(_ actions: [RouteAction]) -> Route {
        var route = self
        route.actions = actions
        return route
    }
}
