package import PlatformKit

/// What allocation candidates must offer.
package struct AllocationCandidatesQuery: Query {
    /// The parameters of one request group.
    package struct Group: Query, Equatable {
        package var resources: [String] = []
        @Field(.since(17)) package var required: [String] = []
        @Field(.since(21)) package var memberOf: [String] = []
        @Field(.since(31)) package var inTree: [ProviderID] = []

        package init() {}
    }

    /// Whether each group with a suffix needs a provider of its own.
    package enum GroupPolicy: String, FieldChoice {
        case shared = "none"
        case isolate
    }

    package static let mostFreeParameter = "ringfort_most_free"

    /// The group without a suffix.
    @Field(.inline) package var group: Group
    @Field([.since(16), .once("limit"), .each(.atLeast(1))]) package var limit: [Int] = []
    @Field([.since(25), .once("group_policy")]) package var groupPolicy: [GroupPolicy] = []
    @Field([.since(35), .once("root_required")]) package var rootRequired: [String] = []
    @Field(.since(36)) package var sameSubtree: [String] = []
    /// A resource class: the candidates that have the most of it free come first. Only for services.
    @Field(FieldOption(stringLiteral: mostFreeParameter)) package var mostFree: String?
    /// The parameters of the other groups, as in `resources1` and `required_NET`.
    @Field(.others) private var suffixed: [String: [String]] = [:]

    package init() {}

    /// By suffix. Refuses parameters that the client's microversion does not have.
    package func groups(_ coding: Coding) throws -> [String: Group] {
        let prefixes = Group.layout.fields.filter { $0.exists(coding) }.map(\.name)
        var parameters: [String: [String: [String]]] = [:]
        for (name, values) in suffixed {
            guard let prefix = prefixes.first(where: { name.hasPrefix($0) }),
                case let suffix = String(name.dropFirst(prefix.count)), Self.isSuffix(suffix, in: coding.minor)
            else { throw InvalidField(.unknown([name])) }
            parameters[suffix, default: [:]][prefix] = values
        }
        var groups = try parameters.mapValues { try Group(json: $0.json(coding), coding) }
        if group != Group() { groups[""] = group }
        return groups
    }

    private static func isSuffix(_ text: String, in minor: Int) -> Bool {
        let isNumber = text.utf8.allSatisfy { $0 &- 48 < 10 } && !text.hasPrefix("0")
        let isName = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "_-".contains($0)) }
        return text.count <= 64 && (minor >= 25 && isNumber || minor >= 33 && isName)
    }
}

extension FieldOption {
    fileprivate static func once(_ name: String) -> Self {
        var fault = Fault.invalid("Query parameter '\(name)' may be specified only once.")
        fault.name = "query.duplicate_key"
        return maxCount(1).otherwise(fault)
    }
}

/// The ways to satisfy a query, and the state of the providers that they involve.
package struct AllocationCandidatesView: Document {
    package var allocationRequests: [AllocationPlan] = []
    /// By provider, in the order of the search.
    package var providerSummaries = OrderedMap<Preencoded<ProviderSummary>>()

    package init() {}
}

/// What a scheduler needs to know about a provider.
package struct ProviderSummary: Document {
    /// How much it has of one resource class.
    package struct Resource: Document {
        package var capacity = 0
        package var used = 0

        package init() {}
    }

    /// The last microversion that has changed it.
    package static let lastChange = 29

    package var resources: [String: Resource] = [:]
    @Field(.since(17)) package var traits: [String]
    @Field(.since(29)) package var parentProviderUUID: ProviderID?
    @Field(.since(29)) package var rootProviderUUID: ProviderID

    package init() {}
}
