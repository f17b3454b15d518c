import PlatformKit
import SQL

/// How to create a metric. `MetricFactory` checks it, since a batch ignores it for a metric that exists.
struct MetricSettings: Document {
    var archivePolicyName, unit: String?
}

/// A new metric, by itself or on a resource.
struct CreateMetricRequest: Document {
    @Field(.name) var name: String?
    @Field(.inline) var settings: MetricSettings
    /// An id, or the name that the resource was created under.
    @Field(.name) var resourceID: String?
}

/// A new metric whose name is its key in `NamedMetrics`.
struct NamedMetricRequest: Document {
    var name = Ignored()
    @Field(.inline) var settings: MetricSettings
}

/// The metrics to give to a resource, each an existing or a new one.
typealias NamedMetrics = OrderedMap<Either<MetricID, NamedMetricRequest>>

/// The filters of the list of metrics. A metric must match every value.
struct MetricQuery: Query {
    static let unknownMembers: UnknownMembers? = .refused
    @Field(.inline) var page: ListQuery
    var details = Ignored()
    var id: [MetricID] = []
    var name: [String] = []
    var unit: [String] = []
    var archivePolicyName: [String] = []
    var resourceID: [Resource.ID] = []
    var userID: [String] = []
    var projectID: [String] = []
    var creator: [String] = []
    var status: [String] = []

    var filter: Page.Filter {
        let wanted: [(column: String, values: [any RecordID])] = [
            ("id", id), ("name", name), ("unit", unit), ("policy_id", archivePolicyName), ("resource_id", resourceID),
            ("creator_user", userID), ("creator_project", projectID), (CreatorView.sql, creator),
            // A deleted metric is gone at once, so none has the status `delete`.
            ("'active'", status),
        ]
        var filter = Page.Filter()
        for (column, values) in wanted { for value in values { filter.add(column, is: value) } }
        return filter
    }
}

/// Which aggregates of a metric to read.
struct MeasuresQuery: Query {
    @Field(.inline) var window: WindowQuery
    var aggregation = "mean"
    var resample: Period?

    func validate(_ coding: Coding) throws {
        guard resample == nil || window.granularity != nil else { throw Fault.input("resample needs a granularity") }
    }
}

/// The parameter of a batch for the metrics of resources.
struct BatchQuery: Query {
    @Field(.trueUnlessNo) var createMetrics = false
}

/// A metric. Depending on the route, its policy and its resource are named or shown in full.
struct MetricView: Document {
    var id = MetricID.blank
    var name, unit: String?
    @Field(.omitsUnset) var resourceID: Resource.ID?
    @Field(.omitsNil) var archivePolicyName: String?
    @Field(.inline) var creator: CreatorView
    @Field(.omitsNil) var archivePolicy: PolicyView?
    @Field(.omitsUnset) var resource: ResourceView?
}

extension MetricView {
    /// Names the resource, and the policy unless that is given.
    init(_ metric: Metric, policy: PolicyView? = nil) {
        self.init(fieldsOf: metric, policy)
        resourceID = metric.resourceID
        if policy == nil { archivePolicyName = metric.policyID }
    }

    init(_ metric: Metric, policy: PolicyView, resource: Resource?) {
        self.init(fieldsOf: metric, policy)
        self.resource = resource.map { ResourceView($0) }
    }

    private init(fieldsOf metric: Metric, _ policy: PolicyView?) {
        self.init()
        id = metric.id
        name = metric.name
        unit = metric.unit
        creator = CreatorView(user: metric.creatorUser, project: metric.creatorProject)
        archivePolicy = policy
    }

    /// Returns a function that shows metrics with their policies, and reads each policy once.
    static func withPolicies(in rows: SQLConnection) -> (Metric) throws -> MetricView {
        var policies: [String: PolicyView] = [:]
        return { metric in
            let policy = try policies[metric.policyID] ?? PolicyView(Policy.require(metric.policyID, in: rows))
            policies[metric.policyID] = policy
            return MetricView(metric, policy: policy)
        }
    }
}

/// The parameter of `/v1/status`.
struct StatusQuery: Query {
    @Field(.trueUnlessNo) var details = true
}

/// The measures that wait to be archived.
struct StatusView: Document {
    struct Storage: Document {
        var summary = Summary()
        @Field(.omitsNil) var measuresToProcess: [MetricID: Int]?
    }

    struct Summary: Document {
        var metrics = 0
        var measures = 0
    }

    struct Daemon: Document {
        var processors = Null()
        var statistics = EmptyDocument()
    }

    var storage = Storage()
    var metricd = Daemon()
}
