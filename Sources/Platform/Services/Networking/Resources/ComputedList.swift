import JSON
import PlatformKit

/// An entry of a short list that is not stored.
protocol ComputedItem: Document {
    /// The members that a request can filter by; by default all.
    static var filters: [String] { get }
    /// Further query parameters that are accepted, and have no effect.
    static var options: [String] { get }
}

extension ComputedItem {
    static var filters: [String] { layout.fields.map(\.name) }
    static var options: [String] { [] }
}

/// The filters and `fields` that such a list has, like every other.
struct ComputedList<Item: ComputedItem>: RouteInput, Sendable {
    private let selection: FieldsQuery
    private let filters: [String: [String]]

    init(from call: Call, in envelope: Envelope?) throws {
        let ignored = ListControls.layout.fields.map(\.name) + Item.options
        selection = try FieldsQuery(from: call)
        filters = try AllParameters(from: call).values.filter { !ignored.contains($0.key) }
        if let unknown = Set(filters.keys).subtracting(Item.filters).min() { throw Fault.invalidFilter(unknown) }
    }

    static func describe(in signature: inout RouteSignature, envelope: Envelope?) {
        let parameters = (Item.filters + Item.options).map { ($0, [String].schema) }
        signature.queries += [FieldsQuery.schema, .object(required: [:], optional: Dictionary(parameters) { $1 })]
    }

    func select(from items: [Item]) -> [Selected<Item>] { selection.select(from: items.filter(passes)) }

    private func passes(_ item: Item) -> Bool {
        item.fieldValues.allSatisfy { field, value, _ in
            filters[field.name]?.contains { text in
                value.bool == nil ? value.string == text : value == (try? field.canonical(.string(text)))
            } ?? true
        }
    }
}
