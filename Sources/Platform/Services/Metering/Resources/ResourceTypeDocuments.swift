import PlatformKit

extension FieldOption {
    /// The name of a resource type or an attribute.
    static let identifier: Self = [.length(1...63), .word(or: "_-")]
}

/// A new resource type.
struct CreateResourceTypeRequest: Document {
    @Field(.identifier) var name: String
    @Field(.ignoresNull) var attributes = OrderedMap<AttributeRule>()
}

/// An operation of a JSON patch of a resource type.
struct AttributePatch: Document {
    enum Verb: String, FieldChoice { case add, remove }

    /// The attribute to add.
    struct Addition: Document {
        @Field(.inline) var rule: AttributeRule
        @Field var options: Either<Options, Ignored>?
    }

    /// What existing resources and their history get for a new attribute.
    struct Options: Document {
        static let unknownMembers: UnknownMembers? = .ignored
        var fill: AttributeValue?
    }

    static let unknownMembers: UnknownMembers? = .ignored
    private static let prefix = "/attributes/"

    @Field var op: Verb
    @Field(.name) var path: String
    /// A removal may have any value.
    var value: Either<Addition, AttributeValue>?

    var name: String { String(path.dropFirst(Self.prefix.count)) }
    /// `nil` for a removal.
    var addition: Addition? { op == .add ? value?.first : nil }

    mutating func validate(_ coding: Coding) throws {
        guard path.hasPrefix(Self.prefix) else { throw Fault.input("only attributes can be added and removed") }
        if op == .add, addition == nil { value = .first(try Addition(json: value.json(coding), coding)) }
    }
}

/// A resource type.
struct ResourceTypeView: Document {
    var name = ""
    var state = "active"
    var attributes = OrderedMap<AttributeRule>()
}

extension ResourceTypeView {
    init(_ type: ResourceType) { self.init(name: type.id, attributes: type.attributes) }
}
