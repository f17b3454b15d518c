package import JSON

/// A view that reaches another service's `Reply.view` without being encoded.
///
/// Only for a route with microversions that needs a token: there, a call without a version is from this process.
package struct Direct<View: FieldValue>: RouteOutput {
    private let view: View

    package init(_ view: View) { self.view = view }

    package func reply(to call: Call, status: UInt16, in envelope: Envelope?) -> Reply {
        guard call.version == nil else { return view.reply(to: call, status: status, in: envelope) }
        var reply = Reply(status)
        reply.directView = view
        return reply
    }

    package static func bodySchema(in envelope: Envelope?) -> JSONSchema { View.bodySchema(in: envelope) }
}

/// A part of many responses that is encoded once. They must all have the same form of it.
package final class Preencoded<View: FieldValue>: FieldValue {
    package static var schema: JSONSchema { View.schema }
    package static var blank: Preencoded { Preencoded(.blank, Coding(.response)) }

    package let view: View
    private let encoded: JSONValue

    package init(_ view: View, _ coding: Coding) {
        self.view = view
        encoded = view.json(coding)
    }

    package init(json: JSONValue, _ coding: Coding) throws {
        view = try View(json: json, coding)
        encoded = json
    }

    package func json(_ coding: Coding) -> JSONValue { encoded }
}
