import JSON
import PlatformKit

/// A stack whose creation has begun.
struct NewStackView: Document {
    static let envelope: Envelope = "stack"
    var id = ""
    var links: [LinkView] = []
}

/// A stack in a list.
struct StackSummaryView: Document {
    static let envelope: Envelope = "stack"
    var id = ""
    var stackName = ""
    var description = ""
    var stackStatus = ""
    var stackStatusReason = ""
    var stackOwner = ""
    @Field var creationTime: Moment
    var updatedTime, deletionTime: Moment?
    var parent: String?
    var project = ""
    var stackUserProjectID = ""
    var tags: [String]?
    var links: [LinkView] = []
}

extension StackSummaryView {
    init(_ stack: Stack, _ call: Call) {
        self.init()
        id = stack.id
        stackName = stack.name
        description = stack.description
        stackStatus = stack.state
        stackStatusReason = stack.reason
        stackOwner = stack.owner
        creationTime = stack.createdAt.moment
        updatedTime = stack.updatedAt?.moment
        deletionTime = stack.deletedAt?.moment
        parent = stack.parentID
        project = stack.projectID
        stackUserProjectID = stack.projectID
        tags = stack.tags.isEmpty ? nil : stack.tagList
        links = [LinkView("self", stack.url(for: call))]
    }
}

/// A stack with its parameters.
struct StackView: Document {
    static let envelope: Envelope = "stack"
    @Field(.inline) var summary: StackSummaryView
    var parameters = OrderedMap<String>()
    var templateDescription = ""
    var disableRollback = true
    var timeoutMins: Int?
    var capabilities: [String] = []
    var notificationTopics: [String] = []
    @Field(.omitsNil) var outputs: [OutputView]?
    /// Only in a preview.
    @Field(.omitsNil) var resources: [PreviewEntry]?
}

extension StackView {
    init(_ scope: Scope, _ call: Call) {
        self.init()
        let stack = scope.context.stack
        let values = scope.definition.values.dictionary
        let declared = scope.template.parameters.map { parameter -> (name: String, value: String) in
            let value = scope.context.secrets.masking(values[parameter.name] ?? .null)
            let text =
                parameter.kind == .list ? value.elements.map(\.plainText).joined(separator: ",") : value.plainText
            return (parameter.name, parameter.isHidden ? Secrets.mask : text)
        }
        summary = StackSummaryView(stack, call)
        summary.description = scope.template.description
        parameters = OrderedMap(declared)
        for parameter in stack.pseudoParameters { parameters[parameter.name] = parameter.value.plainText }
        templateDescription = scope.template.description
        disableRollback = !stack.rollsBack
        timeoutMins = stack.timeoutMinutes
    }
}

/// An output of a stack. The list of outputs has no values.
struct OutputView: Document {
    static let envelope: Envelope = "output"
    var outputKey = ""
    var description = JSONValue.null
    @Field(.omitsUnset) var outputValue = JSONValue.null
    @Field(.omitsNil) var outputError: String?
}

extension OutputView {
    init(_ output: JSONMember) {
        self.init()
        outputKey = output.name
        description = output.value[given: "description"] ?? "No description given"
    }

    init(_ output: JSONMember, in scope: Scope) throws {
        self.init(output)
        do { outputValue = try scope.output(output) } catch let fault as Fault {
            outputValue = .null
            outputError = scope.context.secrets.masking(fault.message)
        }
    }
}

/// A stack's environment, with the values of hidden parameters masked.
struct EnvironmentView: Document {
    var parameters = OrderedMap<JSONValue>()
    var parameterDefaults = OrderedMap<JSONValue>()
    var resourceRegistry = JSONValue.null
    var eventSinks: [String] = []
    /// Not in a validation.
    @Field(.omitsNil) var encryptedParamNames: [String]?
}

extension EnvironmentView {
    init(_ scope: Scope) {
        self.init()
        let environment = scope.context.library.environment.json
        let hidden = Self.hiddenNames(scope)
        func masked(_ values: JSONValue) -> OrderedMap<JSONValue> {
            OrderedMap(
                values.entries.map {
                    (
                        $0.name,
                        hidden.contains($0.name) ? .string(Secrets.mask) : scope.context.secrets.masking($0.value)
                    )
                })
        }
        parameters = masked(scope.definition.given)
        parameterDefaults = masked(environment["parameter_defaults"] ?? .null)
        resourceRegistry = environment["resource_registry"] ?? [:]
        encryptedParamNames = hidden.sorted()
    }

    /// In this template and in those among the files, which `parameter_defaults` reach too.
    private static func hiddenNames(_ scope: Scope) -> Set<String> {
        let library = scope.context.library
        let nested =
            library.environment.defaults.isEmpty
            ? [] : library.files.keys.flatMap { library.type(stored: $0).properties }
        return Set(nested.filter(\.isSecret).map(\.name) + scope.template.parameters.filter(\.isHidden).map(\.name))
    }
}

/// The payload of a notification about a stack.
struct StackNotification: Document {
    var tenantID = ""
    var username = ""
    var stackIdentity = ""
    var stackName = ""
    var state = ""
    var stateReason = ""
    var createAt, updatedAt: Moment?
    var tags: [String] = []
}

extension StackNotification {
    init(_ stack: Stack) {
        self.init()
        tenantID = stack.projectID
        username = stack.owner
        stackIdentity = stack.id
        stackName = stack.name
        state = stack.state
        stateReason = stack.reason
        createAt = stack.createdAt.moment
        updatedAt = stack.updatedAt?.moment
        tags = stack.tagList
    }
}
