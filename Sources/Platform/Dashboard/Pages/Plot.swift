import JSON

/// A line chart of samples at equal intervals, oldest first.
struct Plot {
    private let title: String
    private let unit: String
    private let series: [(label: String, values: [Double])]
    private let seconds: Double

    /// The size of the drawing in the template.
    private static let (width, height) = (600.0, 150.0)

    /// The scope's `interval` is the number of seconds between two samples.
    init(title: String, unit: String, _ series: [Labeled], in scope: Scope) {
        self.title = title
        self.unit = unit
        self.series = series.map { ($0.label, $0.template.value(in: scope).elements.map { max($0.quantity ?? 0, 0) }) }
        seconds = (scope["interval"].quantity ?? 0) * Double(self.series.first?.values.count ?? 0)
    }

    var view: View {
        let highest = series.flatMap(\.values).max() ?? 0
        var top = 1.0
        while top < highest { top *= 2 }
        let lines = series.enumerated().map { index, line -> View in
            let step = Self.width / Double(max(line.values.count - 1, 1))
            let points = line.values.enumerated().map { position, value in
                "\(Int(Double(position) * step)),\(Int(Self.height * (1 - value / top)))"
            }
            return [
                "label": line.label, "class": "series-\(index)", "now": line.values.last.map(amount),
                "points": points.count > 1 ? points.joined(separator: " ") : nil,
            ]
        }
        return ["title": title, "lines": lines, "top": amount(top), "span": Format.duration(seconds)]
    }

    private func amount(_ value: Double) -> String {
        unit == "B/s" ? Format.bytes(value) + "/s" : Format.number(value) + unit
    }
}
