import JSON

/// What a handler returns: any `FieldValue`, or one of the types here.
package protocol RouteOutput: SendableMetatype {
    /// `status` is the route's first, and `envelope` the route's where it names one.
    func reply(to call: Call, status: UInt16, in envelope: Envelope?) -> Reply
    static func bodySchema(in envelope: Envelope?) -> JSONSchema
}

extension FieldValue {
    package func reply(to call: Call, status: UInt16, in envelope: Envelope?) -> Reply {
        Reply(status, (envelope ?? Self.envelope).wrap(json(call.coding(.response))))
    }

    package static func bodySchema(in envelope: Envelope?) -> JSONSchema { (envelope ?? Self.envelope).wrap(schema) }
}

/// No body. The status is 204 unless the route names another.
package enum NoContent: RouteOutput, Sendable {
    case done

    package func reply(to call: Call, status: UInt16, in envelope: Envelope?) -> Reply { Reply(status) }
    package static func bodySchema(in envelope: Envelope?) -> JSONSchema { .none }
}

/// A view with headers, with another of the route's statuses than the first, or only sometimes.
package struct FullResponse<View: RouteOutput>: RouteOutput {
    private let view: View?
    private let status: UInt16?
    private let headers: [(name: String, value: String)]

    package init(_ view: View?, status: UInt16? = nil, headers: [(name: String, value: String)] = []) {
        self.view = view
        self.status = status
        self.headers = headers
    }

    package func reply(to call: Call, status usual: UInt16, in envelope: Envelope?) -> Reply {
        var reply = view?.reply(to: call, status: status ?? usual, in: envelope) ?? Reply(status ?? usual)
        reply.headers += headers
        return reply
    }

    package static func bodySchema(in envelope: Envelope?) -> JSONSchema { View.bodySchema(in: envelope) }
}

/// One of two kinds of response, each in its own envelope.
package enum EitherResponse<First: RouteOutput, Second: RouteOutput>: RouteOutput {
    case first(First)
    case second(Second)

    package func reply(to call: Call, status: UInt16, in envelope: Envelope?) -> Reply {
        switch self {
        case .first(let view): view.reply(to: call, status: status, in: envelope)
        case .second(let view): view.reply(to: call, status: status, in: envelope)
        }
    }

    package static func bodySchema(in envelope: Envelope?) -> JSONSchema {
        .either([First.bodySchema(in: envelope), Second.bodySchema(in: envelope)])
    }
}

/// A body that is not JSON. Its `Content-Type` is a header of a `FullResponse`.
extension Reply.Stream: RouteOutput {
    package func reply(to call: Call, status: UInt16, in envelope: Envelope?) -> Reply {
        var reply = Reply(status)
        reply.stream = self
        return reply
    }

    package static func bodySchema(in envelope: Envelope?) -> JSONSchema { .bytes }
}

/// A link to a resource or a page.
package struct LinkView: Document, Hashable {
    package var rel = ""
    package var href = ""

    package init() {}

    package init(_ rel: String, _ href: String) {
        self.rel = rel
        self.href = href
    }
}

/// A page of a list, as in `{"servers": [...], "servers_links": [...]}`. A caller reads it as `[View]`.
package struct Paged<View: FieldValue>: RouteOutput, Sendable {
    package var items: [View]
    package var links: [LinkView]
    /// Of all pages, where the client has asked for it.
    package var count: Int?

    package init(_ items: [View], links: [LinkView] = []) {
        self.items = items
        self.links = links
    }

    /// With a link to the page after `marker`, if there is one.
    package init(_ items: [View], next marker: String?, _ call: Call) {
        let next = marker.map { LinkView("next", call.url(with: [("offset", nil), ("marker", $0)])) }
        self.init(items, links: next.map { [$0] } ?? [])
    }

    package func reply(to call: Call, status: UInt16, in envelope: Envelope?) -> Reply {
        let name = Self.name(in: envelope)
        let coding = call.coding(.response)
        var members = [JSONMember(name, items.json(coding))]
        if !links.isEmpty { members.append(JSONMember(name + "_links", links.json(coding))) }
        if let count { members.append(JSONMember("count", .integer(count))) }
        return Reply(status, .object(members))
    }

    package static func bodySchema(in envelope: Envelope?) -> JSONSchema {
        let name = name(in: envelope)
        return .object(
            required: [name: [View].schema], optional: [name + "_links": [LinkView].schema, "count": .integer])
    }

    private static func name(in envelope: Envelope?) -> String { (envelope ?? [View].envelope).name ?? "items" }
}
