package import JSON

/// An object whose names are data and whose order matters. Finding a name takes linear time.
package struct OrderedMap<Value: FieldValue>: FieldValue {
    package static var schema: JSONSchema { .map(Value.schema) }
    package static var blank: OrderedMap { OrderedMap() }

    package private(set) var entries: [(name: String, value: Value)]

    /// The names must differ from each other.
    package init(_ entries: [(name: String, value: Value)] = []) { self.entries = entries }

    package init(json: JSONValue, _ coding: Coding) throws {
        guard case .object(let members) = json else { throw InvalidField(json, lacksType: "object") }
        guard !coding.isInput || Set(members.map(\.name)).count == members.count else {
            throw InvalidField("It has a property twice.")
        }
        entries = try members.map { member in
            (member.name, try InvalidField.within(member.name) { try Value(json: member.value, coding) })
        }
    }

    package func json(_ coding: Coding) -> JSONValue {
        .object(entries.map { JSONMember($0.name, $0.value.json(coding)) })
    }

    package var names: [String] { entries.map { $0.name } }

    /// An entry that is assigned becomes the last one.
    package subscript(name: String) -> Value? {
        get { entries.last { $0.name == name }?.value }
        set {
            entries.removeAll { $0.name == name }
            if let newValue { entries.append((name, newValue)) }
        }
    }
}

extension OrderedMap: StoredValue {
    package var stored: JSONValue { json(Coding(.stored)) }
    package func encode(to encoder: any Encoder) throws { try stored.encode(to: encoder) }

    package init(from decoder: any Decoder) throws {
        let coding = Coding(.stored)
        self = try coding.reportingFaults { try Self(json: JSONValue(from: decoder), coding) }
    }
}

extension OrderedMap: Equatable where Value: Equatable {
    package static func == (left: OrderedMap, right: OrderedMap) -> Bool {
        left.entries.elementsEqual(right.entries) { $0.name == $1.name && $0.value == $1.value }
    }
}
