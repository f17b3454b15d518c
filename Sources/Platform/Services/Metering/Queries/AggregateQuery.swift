import PlatformKit
import SQL

/// Evaluates an expression over several metrics.
struct AggregateQuery {
    /// A series that a reference stands for.
    struct Source: Sendable {
        let reference: Expression.Reference
        let metric: Metric
        let label: [String]
    }

    /// What a series has at times that only other series have.
    enum Fill {
        enum Direction { case forward, backward }

        case value(Double)
        /// The nearest value of its own, carried over the gap in each of these directions in turn.
        case carried([Direction])

        init(_ text: String) throws {
            switch text {
            case "null", "dropna": self = .value(.nan)
            case "ffill": self = .carried([.forward])
            case "bfill": self = .carried([.backward])
            case "full_ffill": self = .carried([.forward, .backward])
            case "full_bfill": self = .carried([.backward, .forward])
            default:
                guard let value = Double(text), value.isFinite else {
                    throw Fault.input("fill must be a number, null, dropna, ffill, bfill, full_ffill or full_bfill")
                }
                self = .value(value)
            }
        }

        func apply(to column: inout [Double]) {
            switch self {
            case .value(let value): for index in column.indices where column[index].isNaN { column[index] = value }
            case .carried(let directions):
                for direction in directions {
                    var last = Double.nan
                    for step in column.indices {
                        let index = direction == .forward ? step : column.count - 1 - step
                        if column[index].isNaN { column[index] = last } else { last = column[index] }
                    }
                }
            }
        }
    }

    let archive: Archive
    var expression: Expression
    var start, stop, granularity: Int?
    var fill: Fill?
    /// The percentage of times that all series must have.
    var neededOverlap = 0.0

    /// The metrics with these ids.
    static func sources(
        _ references: [Expression.Reference], _ rights: Rights, status: UInt16 = 400, _ budget: Budget,
        in rows: SQLConnection
    ) throws -> [Source] {
        let distinct = Set(references)
        try budget.spend(distinct.count, on: .metrics)
        return try distinct.sorted { ($0.name, $0.method) < ($1.name, $1.method) }.map { reference in
            let metric = try Metric.require(MetricID(reference.name), rights, status: status, in: rows)
            return Source(reference: reference, metric: metric, label: [metric.id.text, reference.method])
        }
    }

    /// The metrics of resources whose names match patterns.
    static func sources(
        _ references: [Expression.Reference], of resources: [Resource], _ budget: Budget, in rows: SQLConnection
    ) throws -> [Source] {
        try budget.spend(references.reduce(0) { $0 + 1 + $1.name.utf8.count / 16 }, on: .comparisons)
        var sources: [Source] = []
        let patterns = Set(references).map { ($0, Wildcard($0.name)) }
        for resource in resources {
            let metrics = try Resource.metrics(of: resource.id, in: rows).entries
            try budget.spend(metrics.count, on: .rows)
            for entry in metrics {
                for (reference, pattern) in patterns where try pattern.matches(entry.name, budget) {
                    try budget.spend(1, on: .metrics)
                    guard let metric = try Metric.find(entry.value, in: rows) else { continue }
                    let label = [resource.id.text, entry.name, reference.method]
                    sources.append(Source(reference: reference, metric: metric, label: label))
                }
            }
        }
        return sources
    }

    /// One table for each granularity that all sources have, coarsest first.
    func run(_ sources: [Source], _ budget: Budget) throws -> [Expression.Table] {
        guard !sources.isEmpty else { return [] }
        let policies = try archive.database.read { rows in
            try Set(sources.map(\.metric.policyID)).map { try Policy.require($0, in: rows) }
        }
        let common = policies[0].levels.reversed().map { $0.seconds }.filter { seconds in
            policies.allSatisfy { $0.levels.contains { $0.seconds == seconds } } && seconds == granularity ?? seconds
        }
        guard !common.isEmpty else { throw Fault.invalid("Metrics can't be aggregated: no granularity matches") }
        return try common.map { seconds in
            let series = try sources.flatMap { source in
                try archive.read(
                    source.metric.id, source.reference.method, granularities: [seconds], start: start, stop: stop,
                    budget)
            }
            let grid = try align(series, budget)
            return try expression.evaluate(budget) { references in
                try budget.spend(references.count + sources.count, on: .comparisons)
                let wanted = Set(references)
                let chosen = sources.indices.filter { wanted.contains(sources[$0].reference) }
                return Expression.Table(
                    frame: Frame(times: grid.times, columns: chosen.map { grid.columns[$0] }),
                    labels: chosen.map { sources[$0].label }, granularity: .seconds(seconds))
            }
        }
    }

    /// Puts series on the times that any of them has.
    private func align(_ series: [Frame], _ budget: Budget) throws -> Frame {
        var grid = Frame(times: Set(series.flatMap(\.times)).sorted(), columns: [])
        let cells = grid.times.count * series.count
        guard cells <= Limits.queryPoints else { throw Budget.Work.pointsRead.refusal }
        try budget.spend(cells, on: .pointsComputed)
        var present = [Int](repeating: 0, count: grid.times.count)
        for frame in series {
            var column = [Double](repeating: .nan, count: grid.times.count)
            for (time, value) in zip(frame.times, frame.columns[0]) where !value.isNaN {
                let index = grid.index(of: time)
                column[index] = value
                present[index] += 1
            }
            fill?.apply(to: &column)
            grid.columns.append(column)
        }
        guard neededOverlap > 0, present.contains(where: { $0 > 0 }) else { return grid }
        // An open end of the period is where the series begin or cease to overlap.
        let complete = present.indices.filter { present[$0] == series.count }
        let first = start == nil ? complete.first ?? 0 : 0
        let range = first..<(stop == nil ? (complete.last ?? 0) + 1 : present.count)
        guard Double(complete.count) * 100 >= neededOverlap * Double(range.count) else {
            throw Fault.invalid("Metrics can't be aggregated: less than \(neededOverlap)% of their points overlap")
        }
        return grid[range]
    }
}
