import Glibc
import JSON
import PlatformKit

/// The operations of an aggregates request.
indirect enum Expression {
    /// A metric's id or a pattern of names, with the aggregate to read.
    struct Reference: Hashable {
        let name, method: String
    }

    /// Series on common times. `labels` has the path of each column in the response.
    struct Table {
        var frame: Frame
        var labels: [[String]]
        var granularity: Period

        var cells: Int { frame.times.count * labels.count }

        func points(column: Int, _ budget: Budget) throws -> [Point] {
            try frame.points(column: column, granularity: granularity, budget)
        }
    }

    case metrics([Reference])
    case aggregate(Aggregation, Expression)
    case resample(Aggregation, Period, Expression)
    /// Transforms each series. `width` is how many points go into one.
    case map(([Double]) -> [Double], Expression, width: Int = 1)
    case combine((Double, Double) -> Double, Expression, Expression)

    private static let unary: [String: @Sendable (Double) -> Double] = [
        "abs": { abs($0) }, "absolute": { abs($0) }, "neg": { -$0 }, "negative": { -$0 }, "cos": { cos($0) },
        "sin": { sin($0) }, "tan": { tan($0) }, "floor": { $0.rounded(.down) }, "ceil": { $0.rounded(.up) },
    ]

    private static func binary(_ name: String) -> ((Double, Double) -> Double)? {
        switch name {
        case "+", "add": return (+)
        case "-", "sub": return (-)
        case "*", "×", "mul": return (*)
        case "/", "÷", "div": return (/)
        case "%", "mod": return { $0 - $1 * ($0 / $1).rounded(.down) }
        case "**", "^", "pow": return { pow($0, $1) }
        case "clip_min": return { $0 < $1 ? $1 : $0 }
        case "clip_max": return { $0 > $1 ? $1 : $0 }
        default:
            guard let comparison = Comparison.named(name) else { return nil }
            return { $0.isNaN || $1.isNaN ? Double.nan : comparison.compare($0, $1) ? 1 : 0 }
        }
    }

    /// Reads nested lists, or their string form.
    static func parse(_ operations: UserExpression) throws -> Expression {
        var tree = operations.tree
        var budget = Limits.filterTerms
        if let text = tree.string {
            var tokens = try Tokens(text)
            tree = try tokens.expression()
            guard tokens.isAtEnd else { throw Tokens.malformed }
        }
        return try parse(tree, &budget)
    }

    private static func parse(_ node: JSONValue, _ budget: inout Int) throws -> Expression {
        var malformed: Fault { .input("\(node.text.prefix(200)) is not a supported operation") }
        budget -= 1
        guard budget >= 0 else { throw Fault.input("operations have at most \(Limits.filterTerms) terms") }
        guard let name = node.array?.first?.string else { throw malformed }
        let rest = Array((node.array ?? []).dropFirst())
        switch (name, rest.count) {
        case ("metric", 1...Limits.queryMetrics):
            return .metrics(
                try (rest[0].array == nil ? [JSONValue.array(rest)] : rest).map { pair in
                    guard let parts = pair.array, parts.count == 2, let name = parts[0].string, name.utf8.count <= 255
                    else { throw malformed }
                    return Reference(name: name, method: parts[1].plainText)
                })
        case ("aggregate", 2): return try .aggregate(Aggregation(rest[0].plainText), parse(rest[1], &budget))
        case ("resample", 3):
            return try .resample(
                Aggregation(rest[0].plainText), Period(json: rest[1], Coding(.request)), parse(rest[2], &budget))
        case ("rateofchange", 1): return try .map(Aggregation.differences, parse(rest[0], &budget))
        case ("rolling", 3):
            let method = try Aggregation(rest[0].plainText)
            guard let width = Int(rest[1].plainText), (1...100).contains(width), !method.isRate else { throw malformed }
            func roll(_ values: [Double]) -> [Double] {
                values.indices.map { $0 + 1 < width ? Double.nan : method.apply(values[($0 + 1 - width)...$0]) }
            }
            return try .map(roll, parse(rest[2], &budget), width: width)
        case (_, 1):
            guard let function = unary[name] else { throw malformed }
            return try .map({ $0.map(function) }, parse(rest[0], &budget))
        case (_, 2):
            guard let function = binary(name) else { throw malformed }
            if let right = rest[1].number {
                return try .map({ $0.map { function($0, right) } }, parse(rest[0], &budget))
            }
            if let left = rest[0].number { return try .map({ $0.map { function(left, $0) } }, parse(rest[1], &budget)) }
            return try .combine(function, parse(rest[0], &budget), parse(rest[1], &budget))
        default: throw malformed
        }
    }

    var references: [Reference] {
        switch self {
        case .metrics(let references): references
        case .aggregate(_, let inner), .resample(_, _, let inner), .map(_, let inner, _): inner.references
        case .combine(_, let left, let right): left.references + right.references
        }
    }

    /// Each operation is charged for its operands before it computes anything.
    func evaluate(_ budget: Budget, _ select: ([Reference]) throws -> Table) throws -> Table {
        func operand(_ inner: Expression, width: Int = 1) throws -> Table {
            let table = try inner.evaluate(budget, select)
            try budget.spend(table.cells * width, on: .pointsComputed)
            return table
        }
        switch self {
        case .metrics(let references): return try select(references)
        case .map(let function, let inner, let width):
            var table = try operand(inner, width: width)
            table.frame.columns = table.frame.columns.map(function)
            return table
        case .resample(let method, let period, let inner):
            let table = try operand(inner)
            let frame = table.frame.aggregated(by: [method], per: period)
            return Table(frame: frame, labels: table.labels, granularity: period)
        case .aggregate(let method, let inner):
            var table = try operand(inner)
            let columns = table.frame.columns
            let values = table.frame.times.indices.map { row in method.apply(columns.map { $0[row] }[...]) }
            table.frame.columns = [method.isRate ? Aggregation.differences(values) : values]
            table.labels = [["aggregated"]]
            return table
        case .combine(let function, let first, let second):
            let left = try operand(first)
            let right = try operand(second)
            let leftWidth = left.labels.count
            let rightWidth = right.labels.count
            guard left.frame.times == right.frame.times, leftWidth == rightWidth || min(leftWidth, rightWidth) == 1
            else {
                throw Fault.input("the operands differ in their granularity or their number of series")
            }
            var table = leftWidth >= rightWidth ? left : right
            table.frame.columns = table.labels.indices.map { index in
                zip(left.frame.columns[index % leftWidth], right.frame.columns[index % rightWidth]).map {
                    function($0.0, $0.1)
                }
            }
            if table.labels.count == 1 { table.labels = [["aggregated"]] }
            return table
        }
    }
}
