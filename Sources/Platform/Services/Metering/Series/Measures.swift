import JSON
import PlatformKit

/// A measure as it is posted. A request has tens of thousands, so it is decoded directly rather than as a `Document`.
struct Measure: FieldValue {
    static let schema = JSONSchema.object(required: ["timestamp": GivenTime.schema, "value": .number])
    static let blank = Measure(timestamp: .blank, value: 0)

    let timestamp: GivenTime
    let value: Double

    func json(_ coding: Coding) -> JSONValue { ["timestamp": timestamp.json(coding), "value": .number(value)] }
}

extension Measure {
    init(json: JSONValue, _ coding: Coding) throws {
        guard json.members?.count == 2, let time = json["timestamp"], let value = json["value"]?.number else {
            throw Fault.input("a measure has a timestamp, a finite value and nothing else")
        }
        self.init(timestamp: try GivenTime(json: time, coding), value: value)
    }
}

/// The measures of a named metric in a batch: a list, or an object that also says how to create the metric.
struct MetricBatch: FieldValue {
    struct Contents: Document {
        @Field var measures: [Measure]
        @Field(.inline) var settings: MetricSettings
    }

    static let schema = JSONSchema.either([[Measure].schema, Contents.schema])
    static let blank = MetricBatch(contents: Contents())

    let contents: Contents

    func json(_ coding: Coding) -> JSONValue { contents.json(coding) }
}

extension MetricBatch {
    init(json: JSONValue, _ coding: Coding) throws {
        contents =
            try json.array == nil
            ? Contents(json: json, coding) : Contents { $0.measures = try [Measure](json: json, coding) }
    }
}

/// An aggregate as it is read: a list of time, granularity and value.
struct Point: FieldValue {
    static let schema = JSONSchema.limited(.list(.either([.string, .number])), ["minItems": 3, "maxItems": 3])
    static let blank = Point(time: .blank, granularity: .blank, value: 0)

    let time: Moment
    let granularity: Period
    let value: Double

    func json(_ coding: Coding) -> JSONValue { .array([time.json(coding), granularity.json(coding), .number(value)]) }
}

extension Point {
    init(json: JSONValue, _ coding: Coding) throws {
        guard let parts = json.array, parts.count == 3 else { throw InvalidField(json, isNot: "a point") }
        time = try Moment(json: parts[0], coding)
        granularity = try Period(json: parts[1], coding)
        value = try Double(json: parts[2], coding)
    }
}

/// Series under their labels, which have up to three parts: resource, metric and method.
enum SeriesTree: FieldValue {
    case points([Point])
    case branches([String: SeriesTree])

    static let schema = JSONSchema.map(.either([[Point].schema, .map(Either<[Point], [String: [Point]]>.schema)]))
    static let blank = branches([:])

    init(_ series: [(label: ArraySlice<String>, points: [Point])]) {
        if series.first?.label.isEmpty == true {
            self = .points(series.flatMap { $0.points })
        } else {
            let groups = Dictionary(grouping: series) { $0.label.prefix(1).joined() }
            self = .branches(groups.mapValues { group in Self(group.map { ($0.label.dropFirst(), $0.points) }) })
        }
    }

    init(json: JSONValue, _ coding: Coding) throws {
        self = try json.array == nil ? .branches(.init(json: json, coding)) : .points(.init(json: json, coding))
    }

    func json(_ coding: Coding) -> JSONValue {
        switch self {
        case .points(let points): points.json(coding)
        case .branches(let branches): branches.json(coding)
        }
    }
}

extension Frame {
    init(_ measures: [Measure], _ world: World) throws {
        self = .sorting(try measures.map { (time: try $0.timestamp.resolved(now: world.time), value: $0.value) })
    }

    /// The finite values of a column.
    func points(column: Int, granularity: Period, _ budget: Budget) throws -> [Point] {
        try budget.spend(columns[column].count(where: \.isFinite), on: .pointsReturned)
        return zip(times, columns[column]).compactMap { time, value in
            value.isFinite ? Point(time: Moment(time: time), granularity: granularity, value: value) : nil
        }
    }
}
