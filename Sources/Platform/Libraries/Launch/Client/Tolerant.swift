import JSON
import PlatformKit

/// A view without the optional members that it cannot hold: other clouds have more tasks, segments, zones and nulls.
struct Tolerant<View: FieldValue>: FieldValue {
    static var schema: JSONSchema { View.schema }
    static var envelope: Envelope { View.envelope }
    static var blank: Tolerant { Tolerant(view: .blank) }

    let view: View

    func json(_ coding: Coding) -> JSONValue { view.json(coding) }
}

extension Tolerant {
    init(json: JSONValue, _ coding: Coding) throws {
        self.init(view: try (try? View(json: json, coding)) ?? View(json: json.pruned(to: View.schema, coding), coding))
    }
}

extension JSONValue {
    /// Without the innermost members that their fields cannot read.
    fileprivate func pruned(to schema: JSONSchema, _ coding: Coding) -> JSONValue {
        switch (schema.base, self) {
        case (.list(let element), .array(let values)):
            return .array(values.map { $0.pruned(to: element, coding) })
        case (.map(let element), .object(let members)):
            return .object(members.map { JSONMember($0.name, $0.value.pruned(to: element, coding)) })
        case (.document(let type), .object(let members)):
            let fields = type.layout.fields.filter { $0.exists(coding) }
            return .object(
                members.compactMap { member in
                    guard let field = fields.first(where: { $0.name == member.name }) else { return member }
                    let value = member.value.pruned(to: field.type.schema, coding)
                    // A missing time means "never", and a failed server that was never launched is deleted.
                    let isKept = field.type == Moment?.self || (try? field.type.init(json: value, coding)) != nil
                    return isKept ? JSONMember(member.name, value) : nil
                })
        default: return self
        }
    }
}
