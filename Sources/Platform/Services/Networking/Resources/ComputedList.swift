import JSON
import PlatformKit

/// A short list that is not stored, with the filters and `fields` that every list has.
struct ComputedList {
    let collection: String
    /// The attributes that a request can filter by.
    let filters: Set<String>
    /// Further query parameters that are accepted.
    var options: Set<String> = []

    func reply(_ items: [JSONValue], to call: Call) throws -> Reply {
        let names = Set(call.query.map(\.name)).subtracting(Listing.controls).subtracting(options)
        if let unknown = names.subtracting(filters).min() { throw Listing.invalidFilter(unknown) }
        let fields = Set(call.values("fields"))
        let wanted = items.filter { item in
            names.allSatisfy { name in call.values(name).contains { text in Self.matches(item[name], text) } }
        }
        let views = wanted.map { item in
            fields.isEmpty ? item : JSONValue.object((item.members ?? []).filter { fields.contains($0.name) })
        }
        return Reply(200, [collection: .array(views)])
    }

    private static func matches(_ value: JSONValue?, _ text: String) -> Bool {
        if let flag = value?.bool { return flag == ValueDecoder.boolean(text) }
        return value?.string == text
    }
}
