import JSON
import PlatformKit

/// Stacked bar charts of a report, with one bar for each part of a period.
struct BarPlots {
    private struct Key: Hashable { let title, unit: String }

    private let parts: [Period]
    /// The amount in each part, by chart and series.
    private var charts: [Key: [String: [Double]]] = [:]

    /// As many as the style sheet has colors. The smallest series share the last.
    private static let maxSeries = 6

    init(_ bars: BarsDefinition, over period: Period, api: APIClient, in scope: Scope) throws {
        parts = period.parts
        let zeros = [Double](repeating: 0, count: parts.count)
        for (index, part) in parts.enumerated() where part.hasBegun {
            var scope = scope
            scope["$period"] = part.value
            for row in try api.perform(bars.call, in: scope).elements.map(scope.with) {
                let key = Key(title: bars.title.text(in: row), unit: bars.unit.text(in: row))
                let amount = bars.value.value(in: row).quantity ?? 0
                charts[key, default: [:]][bars.series.text(in: row), default: zeros][index] += amount
            }
        }
    }

    var view: View? {
        // Charts with legends of similar length share a row.
        let sorted = charts.sorted { (-$0.value.count, $0.key.title) < (-$1.value.count, $1.key.title) }
        return sorted.isEmpty ? nil : ["template": "plots", "plots": sorted.map { chart($0.key, $0.value) }]
    }

    private func chart(_ key: Key, _ amounts: [String: [Double]]) -> View {
        var series: [(label: String, values: [Double])] = amounts.map { (label: $0.key, values: $0.value) }
        series.sort { $0.label < $1.label }
        func totals(_ series: ArraySlice<(label: String, values: [Double])>) -> [Double] {
            parts.indices.map { index in series.reduce(0.0) { $0 + $1.values[index] } }
        }
        if series.count > Self.maxSeries {
            series.sort { $0.values.reduce(0.0, +) > $1.values.reduce(0.0, +) }
            let others = totals(series.dropFirst(Self.maxSeries - 1))
            series = Array(series.prefix(Self.maxSeries - 1)) + [(label: "Others", values: others)]
        }
        let area = PlotArea(highest: totals(series[...]).max() ?? 0, unit: key.unit)
        let pitch = PlotArea.width / Double(parts.count)
        let layers = series.indices.map { layer -> View in
            let (label, values) = series[layer]
            let below = totals(series[..<layer])
            let bars = values.indices.filter { values[$0] > 0 }.map { index -> View in
                let (top, bottom) = (area.y(below[index] + values[index]), area.y(below[index]))
                let height = max(bottom - top, 1)
                return [
                    "x": Int(pitch * (Double(index) + 0.12)), "width": Int(pitch * 0.76), "y": bottom - height,
                    "height": height,
                    "hint": "\(parts[index].label), \(label): \(Format.amount(values[index], unit: key.unit))",
                ]
            }
            let total = Format.amount(values.reduce(0, +), unit: key.unit)
            return ["label": label, "class": "series-\(layer)", "amount": total, "bars": bars]
        }
        var view = area.view(title: key.title)
        view.set("series", layers)
        view.set("start", parts.first.map { String($0.label.prefix(10)) })
        view.set("end", parts.last.map { String($0.label.suffix(10)) })
        return view
    }
}
