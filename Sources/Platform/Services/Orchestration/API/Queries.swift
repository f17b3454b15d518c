import PlatformKit

/// Selects stacks.
struct StackListQuery: Query {
    @Field(.column("id")) var id: [String] = []
    @Field(.column("name")) var name: [String] = []
    @Field(.column("name")) var stackName: [String] = []
    @Field(.column("action")) var action: [String] = []
    @Field(.column("project_id")) var tenant: [String] = []
    @Field(.column("owner")) var username: [String] = []
    @Field(.column("parent_id")) var ownerID: [String] = []
    var status: [String] = []
    var stackStatus: [String] = []
    /// Lists with commas.
    var tags, tagsAny, notTags, notTagsAny: String?
    @Field(.trueUnlessNo) var globalTenant = false
    @Field(.trueUnlessNo) var showDeleted = false
    @Field(.trueUnlessNo) var showNested = false
    @Field(.trueUnlessNo) var withCount = false
    @Field(.inline) var paging: PagingQuery
}

/// What to show of a stack.
struct StackQuery: Query {
    @Field(.trueUnlessNo) var resolveOutputs = true
}

/// What a preview or a validation includes.
struct PreviewQuery: Query {
    @Field(.trueUnlessNo) var showNested = false
}

/// Selects the resources of a stack.
struct ResourceListQuery: Query {
    var type: [String] = []
    var status: [String] = []
    var action: [String] = []
    var name: [String] = []
    var id: [String] = []
    var physicalResourceID: [String] = []
    @Field(.nestedDepth) var nestedDepth = 0
    @Field(.trueUnlessNo) var withDetail = false
    @Field(.inline) var detail: ResourceQuery

    func matches(_ row: Resource.Row) -> Bool {
        let filters: [(wanted: [String], value: String)] = [
            (type, row.typeName), (status, row.status.rawValue), (action, row.action.rawValue), (name, row.name),
            (id, row.id), (physicalResourceID, row.physicalID ?? ""),
        ]
        return filters.allSatisfy { $0.wanted.isEmpty || $0.wanted.contains($0.value) }
    }
}

/// The attributes to show besides those that a resource's type lists.
struct ResourceQuery: Query {
    var withAttr: [String] = []
}

/// Selects the events of a stack.
struct EventQuery: Query {
    @Field(.column("action")) var resourceAction: [String] = []
    @Field(.column("status")) var resourceStatus: [String] = []
    @Field(.column("name")) var resourceName: [String] = []
    @Field(.column("type_name")) var resourceType: [String] = []
    @Field(.nestedDepth) var nestedDepth = 0
    @Field(.inline) var paging: PagingQuery
}

/// What a URL has instead of a token.
struct SignedQuery: Query {
    var signature: String?
}

/// The URL of a signal.
struct SignalQuery: Query {
    @Field(.inline) var signed: SignedQuery
    /// The run of a deployment whose result this is.
    var run: String?
}

/// Selects resource types.
struct ResourceTypeQuery: Query {
    var name = ""
    var supportStatus = "SUPPORTED"
    @Field(.trueUnlessNo) var withDescription = false
}

/// The format of a generated template.
struct TemplateFormatQuery: Query {
    var templateType = "hot"
}

/// Selects template functions.
struct FunctionQuery: Query {
    @Field(.trueUnlessNo) var withConditionFunc = false
}

/// A page of a list, with Heat's `sort_keys`.
struct PagingQuery: Query {
    @Field(.inline) var range: PageQuery
    var sortKeys: [String] = []
    var sortKey: [String] = []
    var sortDir: [String] = []

    /// `columns` are by sort key, and `usual` is the column to sort by if there is none.
    func page(of listing: Page.Listing, columns: [String: String], usual: String, _ call: Call) throws -> Page {
        var sort = SortQuery()
        sort.sortKey = sortKey + (sortKeys.isEmpty ? [usual] : sortKeys.map { columns[$0] ?? $0 })
        sort.sortDir = sortDir
        return try Page(call, listing, range, sort)
    }
}

extension FieldOption {
    /// How many levels of nested stacks a list includes: a number, or `MAX`.
    fileprivate static let nestedDepth = convert(String.self) { text in
        guard let depth = text == "MAX" ? Limits.nestingDepth : Int(text), depth >= 0 else {
            throw Fault.invalid("nested_depth must be a number, and not negative.")
        }
        return String(min(depth, Limits.nestingDepth))
    }
}
