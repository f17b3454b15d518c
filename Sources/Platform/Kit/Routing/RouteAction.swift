import JSON

/// One of the things that a route such as `POST /servers/{id}/action` does.
package struct RouteAction: Sendable {
    /// The member of the body that holds its request.
    package let name: String
    /// Checked after the route's own rule.
    package let rule: Rule?
    package let signature: RouteSignature
    fileprivate let handler: Route.Handler

    package init<First: RouteInput, Second: RouteInput, View: RouteOutput>(
        _ name: String, _ rule: Rule?, _ options: RouteOption = [],
        run handler: @escaping @Sendable (Call, First, Second) throws -> View
    ) {
        self.name = name
        self.rule = rule
        (signature, self.handler) = RouteSignature.of([.takes(Envelope(name)), options], handler)
    }

    package init<View: RouteOutput>(
        _ name: String, _ rule: Rule?, _ options: RouteOption = [],
        run handler: @escaping @Sendable (Call) throws -> View
    ) {
        self.init(name, rule, options) { (call, _: NoInput, _: NoInput) in try handler(call) }
    }

    package init<Input: RouteInput, View: RouteOutput>(
        _ name: String, _ rule: Rule?, _ options: RouteOption = [],
        run handler: @escaping @Sendable (Call, Input) throws -> View
    ) {
        self.init(name, rule, options) { (call, input: Input, _: NoInput) in try handler(call, input) }
    }

    /// The name of the action in a body that must have no other member.
    package static func onlyMember(_ names: [String]) throws -> String {
        guard names.count == 1 else { throw Fault.invalid("The body must name exactly one action.") }
        return names[0]
    }
}

extension Route {
    /// A `POST` whose body names one of several actions. `choose` picks it from the names of the body's members.
    package init(
        _ path: String, _ rule: Rule, _ options: RouteOption = [], actions: [RouteAction],
        choose: @escaping @Sendable ([String]) throws -> String = RouteAction.onlyMember
    ) {
        self.init("POST", path, rule) { call in
            let name = try choose(call.body.members?.map(\.name) ?? [])
            var named = actions.filter { $0.name == name }
            if call.dialect.hidesOtherVersionsActions { named.removeAll { !$0.signature.exists(in: call.version) } }
            guard !named.isEmpty else { throw Fault.invalid("There is no such action: \(name.prefix(100))") }
            guard let action = named.first(where: { $0.signature.exists(in: call.version) }) else {
                throw Fault(404, "Action \(name) could not be found.")
            }
            guard let caller = call.caller else { throw Fault.unauthorized }
            try action.rule?.authorize(caller, call)
            return try action.handler(call)
        }
        var signature = RouteSignature()
        options.apply(&signature)
        self.signature = signature
        self.actions = actions
    }
}
