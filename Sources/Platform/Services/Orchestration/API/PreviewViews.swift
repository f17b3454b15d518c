import JSON
import PlatformKit

/// A resource as a creation or an update would leave it.
struct ResourcePreview: Document {
    struct Identity: Document {
        var stackName = ""
        var stackID = ""
        var tenant = ""
        var path = ""
    }

    var resourceName = ""
    var resourceType = ""
    var stackName = ""
    var resourceAction = Action.initial
    var resourceStatus = Status.complete
    var resourceStatusReason = ""
    var physicalResourceID = ""
    var creationTime, updatedTime: Moment?
    var description = ""
    var requiredBy: [String] = []
    var resourceIdentity = Identity()
    var stackIdentity = Identity()
    var properties = JSONValue.null
    var metadata = JSONValue.null
    var attributes = OrderedMap<Null>()
    @Field(.omitsNil) var parentResource: String?
}

extension ResourcePreview {
    init(_ desired: Desired, _ existing: Resource?, _ context: StackContext, requiredBy: [String]) {
        self.init()
        let stack = context.stack
        resourceName = desired.name
        resourceType = desired.typeName
        stackName = stack.name
        self.requiredBy = requiredBy
        stackIdentity = Identity(stackName: stack.name, stackID: stack.id, tenant: stack.projectID)
        resourceIdentity = stackIdentity
        resourceIdentity.path = "/resources/\(desired.name)"
        properties = Self.known(desired.type.masking(desired.properties, context.secrets))
        metadata = Self.known(context.secrets.masking(.object(desired.metadata.entries)))
        attributes = OrderedMap(desired.type.attributes.map { ($0, Null()) })
        parentResource = stack.parentResource
        guard let existing else { return }
        resourceAction = existing.row.action
        resourceStatus = existing.row.status
        resourceStatusReason = existing.row.reason
        physicalResourceID = existing.maskedID
        creationTime = existing.row.createdAt.moment
        updatedTime = existing.row.startedAt.moment
    }

    /// Null in place of what is unknown.
    private static func known(_ value: JSONValue) -> JSONValue {
        if let list = value.array { return .array(list.map(known)) }
        return value.members.map { .object($0.map { JSONMember($0.name, known($0.value)) }) }
            ?? (value == .unknown ? .null : value)
    }
}

/// An entry in the preview of a new stack, where a nested stack is a list in place of its resource.
enum PreviewEntry: FieldValue {
    case resource(ResourcePreview)
    case stack([PreviewEntry])

    static var schema: JSONSchema { .either([ResourcePreview.schema, .list(.any)]) }
    static var blank: PreviewEntry { .stack([]) }

    init(json: JSONValue, _ coding: Coding) throws {
        self = try json.array == nil ? .resource(.init(json: json, coding)) : .stack(.init(json: json, coding))
    }

    func json(_ coding: Coding) -> JSONValue {
        switch self {
        case .resource(let resource): resource.json(coding)
        case .stack(let entries): entries.json(coding)
        }
    }
}

/// The resources of a stack, by what an update would do to them.
struct UpdatePreview: Document {
    typealias Outcome = WritableKeyPath<UpdatePreview, [ResourcePreview]>

    static let envelope: Envelope = "resource_changes"
    var added: [ResourcePreview] = []
    var deleted: [ResourcePreview] = []
    var replaced: [ResourcePreview] = []
    var unchanged: [ResourcePreview] = []
    var updated: [ResourcePreview] = []

    var hasChanges: Bool { ![added, deleted, replaced, updated].allSatisfy(\.isEmpty) }

    mutating func append(_ nested: UpdatePreview) {
        let outcomes: [Outcome] = [\.added, \.deleted, \.replaced, \.unchanged, \.updated]
        for outcome in outcomes { self[keyPath: outcome] += nested[keyPath: outcome] }
    }
}

/// A valid template and its parameters.
struct ValidationView: Document {
    @Field("Description") var description: String
    @Field("Parameters") var parameters: OrderedMap<ParameterView>
    @Field(["ParameterGroups", .omitsNil]) var parameterGroups: JSONValue?
    @Field(["NestedParameters", .omitsNil]) var nested: OrderedMap<ValidationView>?
    /// Of a nested template.
    @Field(["Type", .omitsNil]) var type: String?
    /// Of the root template.
    @Field(["Environment", .omitsNil]) var environment: EnvironmentView?
}

extension ValidationView {
    init(_ validation: Validation, type: String? = nil, showsNested: Bool) {
        self.init()
        let scope = validation.scope
        description = scope.template.description
        parameters = OrderedMap(scope.template.parameters.map { ($0.name, ParameterView($0, in: scope)) })
        parameterGroups = scope.template.json[given: "parameter_groups"]
        self.type = type
        guard showsNested, !validation.nested.isEmpty else { return }
        nested = OrderedMap(
            validation.plan.entries.compactMap { entry in
                guard let child = validation.nested[entry.name] else { return nil }
                return (entry.name, ValidationView(child, type: entry.desired.typeName, showsNested: true))
            })
    }
}

/// A parameter in the terms of CloudFormation. Its values are as the template has written them.
struct ParameterView: Document {
    @Field("Type") var type: String?
    @Field("Description") var description: JSONValue
    @Field("Label") var label: JSONValue
    @Field("NoEcho") var noEcho: String
    @Field(["Default", .omitsNil]) var defaultValue: JSONValue?
    @Field(["Tags", .omitsNil]) var tags: JSONValue?
    @Field(["Value", .omitsUnset]) var value = JSONValue.null
    @Field(["MinLength", .omitsNil]) var minLength: JSONValue?
    @Field(["MaxLength", .omitsNil]) var maxLength: JSONValue?
    @Field(["MinValue", .omitsNil]) var minValue: JSONValue?
    @Field(["MaxValue", .omitsNil]) var maxValue: JSONValue?
    @Field(["Step", .omitsNil]) var step: JSONValue?
    @Field(["Offset", .omitsNil]) var offset: JSONValue?
    @Field(["AllowedValues", .omitsNil]) var allowedValues: JSONValue?
    @Field(["AllowedPattern", .omitsNil]) var allowedPattern: JSONValue?
    @Field(["CustomConstraint", .omitsNil]) var customConstraint: JSONValue?
    @Field(["ConstraintDescription", .omitsNil]) var constraintDescription: String?
}

extension ParameterView {
    private static let types: [ValueKind: String] = [
        .string: "String", .number: "Number", .boolean: "Boolean", .list: "CommaDelimitedList", .map: "Json",
    ]

    init(_ parameter: Parameter, in scope: Scope) {
        self.init()
        type = Self.types[parameter.kind]
        description = parameter.json[given: "description"] ?? ""
        label = parameter.json[given: "label"] ?? .string(parameter.name)
        noEcho = String(parameter.isHidden)
        defaultValue = parameter.json[given: "default"]
        tags = parameter.json[given: "tags"]
        let given = scope.definition.given[parameter.name] ?? scope.context.library.environment.defaults[parameter.name]
        if given != .none, let bound = scope.definition.values[parameter.name], !bound.hasUnknown {
            value = parameter.isHidden ? .string(Secrets.mask) : scope.context.secrets.masking(bound)
        }
        for (rule, argument, _) in parameter.constraints {
            for bound in argument.members ?? [JSONMember(rule, argument)] { add(bound, of: rule) }
        }
        let descriptions = parameter.constraints.compactMap(\.description)
        if !descriptions.isEmpty { constraintDescription = descriptions.joined(separator: " ") }
    }

    private mutating func add(_ bound: JSONMember, of rule: String) {
        switch (rule, bound.name) {
        case ("length", "min"): minLength = bound.value
        case ("length", _): maxLength = bound.value
        case ("range", "min"): minValue = bound.value
        case ("range", _): maxValue = bound.value
        case ("modulo", "step"): step = bound.value
        case ("modulo", _): offset = bound.value
        case ("allowed_values", _): allowedValues = bound.value
        case ("allowed_pattern", _): allowedPattern = bound.value
        default: customConstraint = bound.value
        }
    }
}
