import PlatformKit

/// A way to reduce values to one, such as `mean`, `95pct` or `rate:max`.
struct Aggregation: Sendable {
    private enum Kind: String, CaseIterable { case mean, sum, last, max, min, std, median, first, count }

    static let names = (Kind.allCases.map(\.rawValue) + (1...99).map { "\($0)pct" }).flatMap { [$0, "rate:" + $0] }

    /// Whether it applies to the differences between consecutive values.
    let isRate: Bool
    private let kind: Kind
    private let quantile: Double

    init(_ name: String) throws {
        guard Self.names.contains(name) else { throw Fault.input("\(name.prefix(100)) is not an aggregation method") }
        isRate = name.hasPrefix("rate:")
        let base = String(name.dropFirst(isRate ? 5 : 0))
        kind = Kind(rawValue: base) ?? .median
        quantile = (Double(base.dropLast(3)) ?? 50) / 100
    }

    static func differences(_ values: [Double]) -> [Double] {
        values.indices.map { $0 == 0 ? Double.nan : values[$0] - values[$0 - 1] }
    }

    /// Ignores NaN, and returns NaN if there are too few values.
    func apply(_ all: ArraySlice<Double>) -> Double {
        if all.count == 1, kind != .count, kind != .std { return all[all.startIndex] }
        let values: [Double] = all.filter { !$0.isNaN }
        guard let first = values.first, let last = values.last else { return .nan }
        let (count, sum) = (Double(values.count), values.reduce(0, +))
        switch kind {
        case .mean: return sum / count
        case .sum: return sum
        case .first: return first
        case .last: return last
        case .max: return values.max() ?? .nan
        case .min: return values.min() ?? .nan
        case .count: return count
        case .std:
            let mean = sum / count
            let squares: [Double] = values.map { ($0 - mean) * ($0 - mean) }
            return count < 2 ? .nan : (squares.reduce(0, +) / (count - 1)).squareRoot()
        case .median:
            let (sorted, position) = (values.sorted(), (count - 1) * quantile)
            let (below, above) = (sorted[Int(position)], sorted[Int(position.rounded(.up))])
            return below + (above - below) * (position - position.rounded(.down))
        }
    }
}
