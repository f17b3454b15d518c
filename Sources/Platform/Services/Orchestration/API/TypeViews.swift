import JSON
import PlatformKit

/// A resource type in a list.
struct ResourceTypeSummaryView: Document {
    var resourceType = ""
    var description = ""
}

/// The schema of a resource type.
struct ResourceTypeView: Document {
    struct Support: Document {
        var status = "SUPPORTED"
        var message, version, previousStatus: String?
    }

    @Field(.inline) var summary: ResourceTypeSummaryView
    var properties = OrderedMap<PropertyView>()
    var updatePolicy = OrderedMap<PropertyView>()
    var attributes = OrderedMap<EmptyDocument>()
    var supportStatus = Support()
}

extension ResourceTypeView {
    init(_ type: ResourceType) {
        self.init()
        summary = ResourceTypeSummaryView(resourceType: type.name, description: type.description)
        properties = PropertyView.all(type.properties)
        updatePolicy = PropertyView.all(type.updatePolicy)
        attributes = OrderedMap((type.attributes + ["show"]).map { ($0, EmptyDocument()) })
    }
}

/// The schema of a property. That of a list's items has only a type and keys.
struct PropertyView: Document {
    struct Constraint: Document {
        @Field(.omitsNil) var allowedValues: [String]?
        @Field(.omitsNil) var range: Bounds?
    }

    struct Bounds: Document {
        var min = 0
        var max = 0
    }

    var type = ValueKind.map
    @Field(.omitsNil) var required: Bool?
    @Field(.omitsNil) var updateAllowed: Bool?
    @Field(.omitsNil) var immutable: Bool?
    @Field(["default", .omitsUnset]) var defaultValue = JSONValue.null
    @Field(.omitsNil) var constraints: [Constraint]?
    @Field(["schema", .omitsNil]) var keys: OrderedMap<PropertyView>?
}

extension PropertyView {
    static func all(_ properties: [Property]) -> OrderedMap<PropertyView> {
        OrderedMap(properties.map { ($0.name, PropertyView($0)) })
    }

    private init(_ property: Property) {
        self.init()
        type = property.kind
        required = property.isRequired
        updateAllowed = property.isUpdatable
        immutable = property.isImmutable
        if let value = property.defaultValue ?? property.implied { defaultValue = value }
        if let range = property.range {
            constraints = [Constraint { $0.range = Bounds(min: range.lowerBound, max: range.upperBound) }]
        } else if !property.allowed.isEmpty {
            constraints = [Constraint { $0.allowedValues = property.allowed }]
        }
        guard let inner = property.keys.map(Self.all) else { return }
        keys = property.kind == .list ? OrderedMap([("*", PropertyView { $0.keys = inner })]) : inner
    }
}

/// A version of the template language.
struct TemplateVersionView: Document {
    static let envelope: Envelope = "template_version"
    var version = ""
    var type = "hot"
    var aliases: [String] = []
}

/// A function of the template language.
struct FunctionView: Document {
    static let envelope: Envelope = "template_function"
    /// Its name.
    var functions = ""
    var description = ""
}
