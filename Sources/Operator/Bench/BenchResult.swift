import Glibc
import JSON
import LocalNode

/// The latencies of the requests that succeeded, and the errors of the others. Its size is bounded.
struct BenchTally: Sendable {
    private(set) var count = 0
    private(set) var errors: [String: Int] = [:]
    /// A histogram: bucket `n` counts latencies up to `growth` to the power of `n` microseconds.
    private var buckets: [Int: Int] = [:]
    private var longest = 0.0

    private static let growth = 1.01
    private static let maxErrorKinds = 20

    var errorCount: Int { errors.values.reduce(0, +) }

    mutating func add(_ latency: Duration, error: String?) {
        if let error {
            errors[errors.count < Self.maxErrorKinds || errors[error] != nil ? error : "other errors", default: 0] += 1
            return
        }
        let microseconds = max(latency / .microseconds(1), 1)
        buckets[Int((log(microseconds) / log(Self.growth)).rounded(.up)), default: 0] += 1
        longest = max(longest, microseconds)
        count += 1
    }

    /// A percentile by nearest rank, at most 1 % too high; `nil` if no request succeeded.
    func milliseconds(at fraction: Double) -> Double? {
        var rest = Int((Double(count) * fraction).rounded(.up))
        for (bucket, requests) in buckets.sorted(by: { $0.key < $1.key }) {
            rest -= requests
            if rest <= 0 { return min(pow(Self.growth, Double(bucket)), longest) / 1000 }
        }
        return nil
    }
}

/// What one operation of one load achieved.
struct BenchResult {
    let load: BenchLoad
    let operation: BenchLoad.Operation
    let tally: BenchTally
    let seconds: Double

    static let heading = row(
        ["LOAD", "SIZE", "CLIENTS", "REQUESTS/S", "MB/S", "P50 MS", "P90 MS", "P99 MS", "MAX MS", "ERRORS"])

    private var rate: Double { Double(tally.count) / max(seconds, 1e-9) }
    private var errors: [(key: String, value: Int)] { tally.errors.sorted { ($1.value, $0.key) < ($0.value, $1.key) } }

    /// A row of the table, and a line for each kind of error.
    var text: String {
        let isList = operation == .list
        var cells = [
            load.kind == .mixed ? "mixed \(operation.rawValue)" : load.kind.rawValue,
            isList ? "\(min(load.objects, 1000)) keys" : Terminal.size(Int64(load.size)), "\(load.concurrency)",
            Self.decimal(rate, 1), isList ? "-" : Self.decimal(rate * Double(load.size) / 1e6, 1),
        ]
        cells += [0.5, 0.9, 0.99, 1].map { tally.milliseconds(at: $0).map { Self.decimal($0, 2) } ?? "-" }
        cells.append("\(tally.errorCount)")
        return ([Self.row(cells)] + errors.map { "  \($0.value) failed: \($0.key)" }).joined(separator: "\n")
    }

    var json: JSONValue {
        let fractions = [("p50", 0.5), ("p90", 0.9), ("p99", 0.99), ("p999", 0.999), ("max", 1)]
        let latencies = fractions.map { name, fraction in
            JSONMember(name, tally.milliseconds(at: fraction).map(Self.rounded) ?? .null)
        }
        return JSONValue(fields: [
            "load": load.kind.rawValue, "operation": operation.rawValue, "size": load.size,
            "concurrency": load.concurrency, "objects": load.objects, "seconds": seconds, "requests": tally.count,
            "requests_per_second": Self.rounded(rate), "bytes_per_second": Self.rounded(rate * Double(load.size)),
            "latency_ms": JSONValue.object(latencies), "errors": tally.errorCount,
            "error_kinds": JSONValue.object(errors.map { JSONMember($0.key, .integer($0.value)) }),
        ])
    }

    private static func rounded(_ value: Double) -> JSONValue { .number((value * 1000).rounded() / 1000) }

    private static func decimal(_ value: Double, _ places: Int) -> String {
        let digits = String(Int((value * pow(10, Double(places))).rounded()))
        let padded = String(repeating: "0", count: max(0, places + 1 - digits.count)) + digits
        return "\(padded.dropLast(places)).\(padded.suffix(places))"
    }

    /// Rows are printed as they come, so the widths are fixed.
    private static func row(_ cells: [String]) -> String {
        zip(cells, [9, 10, 8, 11, 8, 8, 8, 8, 8, 7]).enumerated().map { index, column in
            let padding = String(repeating: " ", count: max(0, column.1 - column.0.count))
            return index == 0 ? column.0 + padding : padding + column.0
        }.joined(separator: " ")
    }
}
