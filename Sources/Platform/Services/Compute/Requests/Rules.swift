import JSON
import PlatformKit

extension Rule {
    /// Anyone with a role that may look at the project.
    static func reader(_ action: String) -> Rule {
        Rule("os_compute_api:\(action)") { caller, _ in
            caller.project != nil && !caller.roles.isDisjoint(with: ["reader", "member", "manager"])
        }
    }

    /// Those who work in the project.
    static func writer(_ action: String) -> Rule { .member("os_compute_api:\(action)") }

    /// Administrators of the cloud.
    static func admin(_ action: String) -> Rule { Rule("os_compute_api:\(action)") }
}

extension Route {
    /// A route that exists in the microversions from 2.`first` to 2.`last`.
    init(_ method: String, _ path: String, _ rule: Rule, in minors: ClosedRange<Int>, _ handler: @escaping Handler) {
        self.init(
            method, path, rule, since: Microversion(2, minors.lowerBound), until: Microversion(2, minors.upperBound),
            handler)
    }
}

/// The upper end of a range of microversions that has none.
let latest = 999

/// One of the things that `POST .../action` can do. The body's only member names it.
struct Action: Sendable {
    let name: String
    let rule: Rule
    let minors: ClosedRange<Int>
    let handler: Route.Handler

    init(_ name: String, _ rule: Rule, in minors: ClosedRange<Int> = 1...latest, _ handler: @escaping Route.Handler) {
        (self.name, self.rule, self.minors, self.handler) = (name, rule, minors, handler)
    }

    fileprivate var described: RouteAction {
        RouteAction(name, rule, since: Microversion(2, minors.lowerBound), until: Microversion(2, minors.upperBound))
    }

    /// A handler that picks the action and checks its rule.
    fileprivate static func dispatch(_ actions: [Action]) -> Route.Handler {
        { call in
            guard let members = call.body.members, members.count == 1 else {
                throw Fault.invalid("The body must name exactly one action.")
            }
            guard let action = actions.first(where: { $0.name == members[0].name }) else {
                throw Fault.invalid("There is no such action: \(members[0].name.prefix(100))")
            }
            guard action.minors.contains(call.minor) else { throw Fault.notFound("Action", action.name) }
            try action.rule.authorize(call.user, call)
            return try action.handler(call)
        }
    }
}

extension Route {
    /// A route whose body names one of several actions.
    init(_ method: String, _ path: String, _ rule: Rule, since first: Microversion? = nil, actions: [Action]) {
        self = Route(method, path, rule, since: first, Action.dispatch(actions)).offering(actions.map(\.described))
    }
}

extension Fault {
    static func notFound(_ kind: String, _ id: String) -> Fault {
        Fault(404, "\(kind) \(id.prefix(255)) could not be found.")
    }

    static func invalid(_ field: String, _ reason: String) -> Fault {
        .invalid("Invalid input for field/attribute \(field.prefix(100)). \(reason)")
    }
}

extension Reply {
    static let accepted = Reply(202)
}
