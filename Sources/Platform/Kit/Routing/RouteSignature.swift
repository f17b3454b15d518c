/// What a route or an action takes and returns, for the description of its API.
package struct RouteSignature: Sendable {
    /// Objects whose members are the query's parameters.
    package var queries: [JSONSchema] = []
    package var request = JSONSchema.none
    package var response = JSONSchema.none
    /// Of success; the usual one first.
    package var statuses: [UInt16] = []
    /// Beyond those of every such route, and `Service.errors`.
    package var errors: [UInt16] = []
    /// The first and the last microversion, by their second number.
    package var since = 0
    package var until = Coding.latest
    var requestEnvelope, responseEnvelope: Envelope?
    var isStreaming = false
    var inputs: [any RouteInput.Type] = []

    /// With `queries` and `request` filled in. Only descriptions need them, and they would slow a node's start.
    package var withInputs: RouteSignature {
        var signature = self
        for input in inputs { input.describe(in: &signature, envelope: requestEnvelope) }
        signature.inputs = []
        return signature
    }

    /// `nil`: the newest.
    func exists(in version: Microversion?) -> Bool {
        let minor = version?.minor ?? Coding.latest
        return since <= minor && minor <= until
    }

    /// The signature of a typed handler, and the handler that decodes for it and encodes its result.
    static func of<First: RouteInput, Second: RouteInput, View: RouteOutput>(
        _ options: RouteOption, _ handler: @escaping @Sendable (Call, First, Second) throws -> View
    ) -> (RouteSignature, Route.Handler) {
        var signature = RouteSignature()
        options.apply(&signature)
        signature.inputs = [First.self, Second.self]
        signature.response = View.bodySchema(in: signature.responseEnvelope)
        if signature.statuses.isEmpty {
            signature.statuses = if case .none = signature.response { [204] } else { [200] }
        }
        let respond: Route.Handler = { [signature] call in
            let first = try First(from: call, in: signature.requestEnvelope)
            let second = try Second(from: call, in: signature.requestEnvelope)
            let view = try call.coding(.request).reportingFaults { try handler(call, first, second) }
            return view.reply(to: call, status: signature.statuses[0], in: signature.responseEnvelope)
        }
        return (signature, respond)
    }
}

/// What a route says besides its types. A number is a status of success, and a list combines options.
package struct RouteOption: Sendable, ExpressibleByArrayLiteral, ExpressibleByIntegerLiteral {
    let apply: @Sendable (inout RouteSignature) -> Void

    private init(_ apply: @escaping @Sendable (inout RouteSignature) -> Void) { self.apply = apply }

    package init(integerLiteral status: UInt16) { self.init { $0.statuses.append(status) } }

    package init(arrayLiteral options: RouteOption...) {
        self.init { signature in options.forEach { $0.apply(&signature) } }
    }

    /// The first microversion that has it, by its second number.
    package static func since(_ minor: Int) -> Self { Self { $0.since = minor } }
    /// The last one. Where a microversion changes a status or a whole body, there is a route for each range.
    package static func until(_ minor: Int) -> Self { Self { $0.until = minor } }
    /// Statuses of failure other than 400, 401, 403, 404, 409, 429, 500 and 503.
    package static func errors(_ statuses: UInt16...) -> Self { Self { $0.errors += statuses } }
    /// Another envelope than that of the request's type.
    package static func takes(_ envelope: Envelope) -> Self { Self { $0.requestEnvelope = envelope } }
    /// Another envelope than that of the view's type.
    package static func returns(_ envelope: Envelope) -> Self { Self { $0.responseEnvelope = envelope } }
    /// The handler reads the body from `Call.pipe`.
    package static let streaming = Self { $0.isStreaming = true }
}
