import JSON
import PlatformKit

/// The value of an attribute, whose type a user has chosen.
typealias AttributeValue = JSONValue
/// The attributes of a resource, in the order of its type.
typealias Attributes = OrderedMap<AttributeValue>

/// The type and the bounds of an attribute.
struct AttributeRule: Document {
    enum Kind: String, FieldChoice { case string, uuid, number, bool, datetime }

    @Field var type: Kind
    @Field(["required", .ignoresNull]) var isRequired = true
    @Field([.omitsNil, .range(0...255)]) var minLength: Int?
    @Field([.omitsNil, .range(0...255)]) var maxLength: Int?
    @Field(.bound) var min: AttributeValue?
    @Field(.bound) var max: AttributeValue?

    /// Gives it all bounds of its type.
    mutating func validate(_ coding: Coding) throws {
        let hasLengths = $minLength.isGiven || $maxLength.isGiven
        guard type == .string || !hasLengths, type == .number || !($min.isGiven || $max.isGiven) else {
            throw InvalidField("Only a string has min_length and max_length, and only a number has min and max.")
        }
        if type == .string {
            minLength = minLength ?? 0
            maxLength = maxLength ?? 255
        } else if type == .number {
            min = min ?? .null
            max = max ?? .null
        }
        guard lowest <= highest else { throw InvalidField("Its minimum is greater than its maximum.") }
    }

    private var lowest: Double { minLength.map(Double.init) ?? min?.double ?? -.infinity }
    private var highest: Double { maxLength.map(Double.init) ?? max?.double ?? .infinity }

    /// Checks a value, and returns it as it is stored.
    func validated(_ given: AttributeValue?, named name: String, now: Int) throws -> AttributeValue {
        let value = given ?? .null
        if value == .null, !isRequired { return .null }
        func isWithin(_ amount: Double?) -> Bool { amount.map { lowest <= $0 && $0 <= highest } ?? false }
        let isValid =
            switch type {
            case .string: isWithin(value.string.map { Double($0.unicodeScalars.count) })
            case .number: isWithin(value.double)
            case .uuid: UUIDText.isOne(value.plainText)
            case .bool: value.bool != nil
            case .datetime: value != .null
            }
        guard isValid else { throw Fault.input("\(name) must match \(storedText)") }
        guard type == .datetime else { return value }
        return .string(Moment(time: try GivenTime(value).resolved(now: now)).text(.shortestWithOffset))
    }

    /// A condition that all resources meet whose attribute is equal to `text` for a `Filter`, if there is one.
    func condition(_ name: String, equals text: String) -> Page.Filter? {
        // Other strings can be equal without having the same bytes.
        let isPlain = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || " -_.".contains($0)) }
        guard type == .string || type == .uuid, isPlain else { return nil }
        // Events can give a collected resource a number or a boolean.
        let values: [JSONValue?] = [text.stored, text.stored.number?.stored, Bool(text.lowercased())?.stored]
        return Page.Filter(
            anyOf: values.compactMap { $0 }.map {
                Page.Filter("json_contains(attributes, ?)", [.init(json: [name: $0])])
            })
    }
}

extension FieldOption {
    /// A number that is kept as it was written, with or without a fraction.
    fileprivate static let bound: Self = [
        .omitsUnset,
        .require(JSONValue.self, "It must be a number.", keywords: ["type": ["number", "null"]]) { $0.double != nil },
    ]
}

extension OrderedMap<AttributeValue> {
    /// The server of a disk or an interface.
    var instanceID: Resource.ID? { self["instance_id"]?.string.map { Resource.ID($0) } }

    /// The fields of a resource that a user names.
    init(_ names: [String], of resource: Resource) {
        let fields = ResourceView(resource).stored
        self.init(names.map { ($0, fields.field($0)) })
    }
}

/// A resource in a list, with the fields that the user has asked for.
struct ResourceExcerpt: FieldValue {
    static let schema = JSONSchema.partial(ResourceView.schema)
    static let blank = ResourceExcerpt(view: .blank)

    let view: ResourceView
    /// Empty for all.
    var wanted: Set<String> = []

    func json(_ coding: Coding) -> JSONValue {
        let whole = view.json(coding)
        return wanted.isEmpty ? whole : .object((whole.members ?? []).filter { wanted.contains($0.name) })
    }
}

extension ResourceExcerpt {
    init(json: JSONValue, _ coding: Coding) throws { self.init(view: try ResourceView(json: json, coding)) }
}
