import PlatformKit

/// The part of a series that a request reads.
struct WindowQuery: Query {
    var start, stop: GivenTime?
    var granularity: TimeSpan?
}

/// What to do at times that only some of the series have.
struct GapQuery: Query {
    /// See `AggregateQuery.Fill`.
    var fill: String?
    /// A percentage. With `fill`, it is not read.
    var neededOverlap: Either<Double, String>?
}

/// The parameters of `/v1/aggregates`.
struct AggregatesQuery: Query {
    @Field(.inline) var window: WindowQuery
    @Field(.inline) var gaps: GapQuery
    var groupby: [String] = []
    @Field(.trueUnlessNo) var details = false
    @Field(.trueUnlessNo) var useHistory = false

    func validate(_ coding: Coding) throws {
        guard !useHistory else { throw Fault.input("use_history is not supported") }
    }
}

/// A computation on metrics by id, or on those of the resources that a search finds.
struct AggregatesRequest: Document {
    @Field var operations: UserExpression
    var search: UserExpression?
    @Field(.ignoresNull) var resourceType = "generic"
}

/// The parameters that the routes of `/v1/aggregation` share.
struct ReaggregationQuery: Query {
    @Field(.inline) var measures: MeasuresQuery
    @Field(.inline) var gaps: GapQuery
    /// Combines the series; by default, the method that is read from each.
    var reaggregation: String?
}

/// The parameters of an aggregation across metrics.
struct AcrossMetricsQuery: Query {
    @Field(.inline) var common: ReaggregationQuery
    var metric: [MetricID] = []
}

/// The parameters of an aggregation across resources.
struct AcrossResourcesQuery: Query {
    @Field(.inline) var common: ReaggregationQuery
    @Field(.inline) var search: FilterQuery
    var groupby: [String] = []
}

/// The result of `/v1/aggregates`.
struct AggregatesView: Document {
    /// The metrics that it comes from, or their resources.
    typealias References = Either<[MetricView], [ResourceView]>

    var measures = SeriesTree.blank
    @Field(.omitsNil) var references: References?
}

/// The result for the resources that agree in the fields of `groupby`.
struct GroupView<Measures: FieldValue>: Document {
    var group = Attributes()
    var measures = Measures.blank
}
