import PlatformKit
import SQL

/// What a request can set on a resource.
struct ResourceChange: Document {
    @Field(.shortText) var userID: String?
    @Field(.shortText) var projectID: String?
    var startedAt: GivenTime?
    @Field var endedAt: GivenTime?
    var metrics: NamedMetrics?
    @Field(.others) var attributes = Attributes()

    /// Throws if it has an attribute that the type lacks.
    func checkNames(for type: ResourceType) throws {
        guard let unknown = attributes.names.first(where: { type.attributes[$0] == nil }) else { return }
        throw Fault.input("\(unknown.prefix(100)) is not a known field")
    }
}

/// A new resource.
struct CreateResourceRequest: Document {
    /// A UUID, or any other name.
    @Field(.name) var id: String
    @Field(.inline) var change: ResourceChange
}

/// A search in the URL, which takes the place of one in the body.
struct FilterQuery: Query {
    var filter: String?

    func expression(or body: UserExpression) -> UserExpression {
        filter.map { UserExpression(tree: $0.stored) } ?? body
    }
}

/// A page of resources or revisions, and which of their fields to show.
struct ResourceListQuery: Query {
    @Field(.inline) var page: ListQuery
    @Field(.trueUnlessNo) var details = false
    var attrs: [String] = []
}

/// The parameters of a search for resources.
struct ResourceSearchQuery: Query {
    @Field(.inline) var list: ResourceListQuery
    @Field(.inline) var search: FilterQuery
    @Field(.trueUnlessNo) var history = false
}

/// A resource or one of its revisions. The table `revision` stores it, and searches apply to it.
struct ResourceView: Document {
    var id = Resource.ID.blank
    var type = ""
    var originalResourceID = ""
    var projectID, userID: String?
    @Field(.time(.shortestWithOffset)) var startedAt: Moment
    @Field(.time(.shortestWithOffset)) var endedAt: Moment?
    @Field(.time(.shortestWithOffset)) var revisionStart: Moment
    @Field(.time(.shortestWithOffset)) var revisionEnd: Moment?
    @Field(.inline) var creator: CreatorView
    @Field(.others) var attributes = Attributes()
    @Field(.omitsNil) var metrics: OrderedMap<MetricID>?
}

extension ResourceView {
    init(_ resource: Resource) {
        self.init()
        id = resource.id
        type = resource.type
        originalResourceID = resource.originalID
        projectID = resource.projectID
        userID = resource.userID
        startedAt = Moment(time: resource.startedAt)
        endedAt = resource.endedAt.map(Moment.init(time:))
        revisionStart = Moment(time: resource.revisedAt)
        creator = CreatorView(user: resource.creatorUser, project: resource.creatorProject)
        attributes = resource.attributes
    }

    init(withMetrics resource: Resource, in rows: SQLConnection) throws {
        self.init(resource)
        metrics = try Resource.metrics(of: id, in: rows)
    }

    /// The `ETag`, which changes with each revision.
    var tag: String { "\"\(id)-\(revisionStart.microseconds)\"" }
}

/// Who has created a resource or a metric.
struct CreatorView: Document {
    /// Computes `creator` from a row.
    static let sql = "(creator_user || ':' || creator_project)"

    var creator = ""
    var createdByUserID = ""
    var createdByProjectID = ""
}

extension CreatorView {
    init(user: String, project: String) {
        self.init(creator: "\(user):\(project)", createdByUserID: user, createdByProjectID: project)
    }
}

/// How many resources a search has deleted.
struct DeletedView: Document {
    var deleted = 0
}
