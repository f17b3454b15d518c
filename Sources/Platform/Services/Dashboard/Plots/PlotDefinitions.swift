import JSON
import PlatformKit

/// A line chart in a panel file.
struct PlotDefinition: Sendable {
    let title, unit: Template
    /// Lists of samples, oldest first, `interval` seconds apart.
    let series: [Labeled]
    /// Requests to the metric API, which get the range that the user has chosen as `$range`.
    let measures: [(label: String, call: APICall)]
    /// Measures are divided by this.
    let divisor: Double
    /// A value that is drawn as a dashed line.
    let threshold: Template?

    init(_ definition: Definition) throws {
        title = try Template(try definition.required("title"))
        unit = try definition.template("unit", or: "")
        series = try definition.labeled("series")
        measures = try (definition["measures"]?.members ?? []).map { (label: $0.name, call: try APICall($0.value)) }
        divisor = max(definition["per"]?.quantity ?? 1, 1)
        threshold = try definition.template("threshold")
    }
}

/// Bar charts of a report, which is requested for each part of the period. The templates apply to its rows.
struct BarsDefinition: Sendable {
    let call: APICall
    /// Rows with the same title share a chart, in which the series are stacked.
    let title, series, value, unit: Template

    init(_ definition: Definition) throws {
        call = try APICall(.string(try definition.required("request")))
        title = try Template(try definition.required("title"))
        series = try Template(try definition.required("series"))
        value = try Template(try definition.required("value"))
        unit = try Template(try definition.required("unit"))
    }
}

/// The drawing area of a chart, from zero to a round number.
struct PlotArea {
    /// As in the template.
    static let (width, height) = (600.0, 150.0)
    private let top: Double
    private let unit: String

    init(highest: Double, unit: String) {
        let isBinary = Format.bytes(in: unit) != nil
        let (base, steps): (Double, [Double]) = isBinary ? (2, [1]) : (10, [1, 2, 4, 6, 8])
        var scale = isBinary ? 2 : highest > 0 ? 0.1 : 1.0
        // The bound keeps the numbers finite.
        while scale < 1e300, !steps.contains(where: { $0 * scale >= highest }) { scale *= base }
        top = steps.map { $0 * scale }.first { $0 >= highest } ?? scale
        self.unit = unit
    }

    func y(_ value: Double) -> Int { Int((Self.height * (1 - min(max(value / top, 0), 1))).rounded()) }

    /// What the template needs for every kind of chart.
    func view(title: String) -> View {
        // The legend has the units that are too long for the axis.
        let unit = unit.count > 2 && Format.bytes(in: unit) == nil ? "" : unit
        return ["title": title, "top": Format.amount(top, unit: unit), "middle": Format.amount(top / 2, unit: unit)]
    }
}
