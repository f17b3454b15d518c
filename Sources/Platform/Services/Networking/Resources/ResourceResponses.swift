import JSON
import PlatformKit
import ServiceAPI

/// The members that a client wants of each resource; all if it names none.
struct FieldsQuery: Query {
    var fields: [String] = []

    func select<View: Document>(from view: View) -> Selected<View> { Selected(view: view, names: Set(fields)) }

    func select<View: Document>(from views: [View]) -> [Selected<View>] {
        let names = Set(fields)
        return views.map { Selected(view: $0, names: names) }
    }
}

/// A view with only the members that `?fields=` names.
struct Selected<View: Document> {
    fileprivate let view: View
    fileprivate let names: Set<String>
}

extension Selected: FieldValue {
    static var schema: JSONSchema { .partial(View.schema) }
    static var blank: Self { Self(view: .blank, names: []) }
    static var envelope: Envelope { View.envelope }

    init(json: JSONValue, _ coding: Coding) throws { self.init(view: try View(json: json, coding), names: []) }

    func json(_ coding: Coding) -> JSONValue {
        let whole = view.json(coding)
        guard !names.isEmpty, let members = whole.members else { return whole }
        return .object(members.filter { names.contains($0.name) })
    }
}

/// The payload of an event such as `port.delete.end`. Its members are named after the resource.
struct ResourceEvent<Rules: Resource>: Document {
    @Field(FieldOption(stringLiteral: Rules.Item.name)) var view: Rules.View
    @Field([FieldOption(stringLiteral: Rules.Item.name + "_id"), .omitsNil]) var deletedID: Rules.ID?
}
