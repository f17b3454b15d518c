import Daemon
import JSON
import PlatformKit

/// Line charts that end now.
struct LinePlots {
    let page: Page
    let scope: Scope

    /// `age` is in seconds before now.
    private typealias Sample = (age: Double, value: Double)
    private typealias Series = (label: String, samples: [Sample])

    private static let ranges: [(name: String, seconds: Int64, granularity: Int)] = [
        ("Hour", 3600, 60), ("6 hours", 21_600, 60), ("Day", 86_400, 300), ("Week", 604_800, 300),
        ("30 days", 2_592_000, 300),
    ]
    /// Longer series are averaged down to this.
    private static let maxPoints = 200.0

    func view(_ plots: [PlotDefinition], at panel: Panel, id: String, tab: String?) throws -> View {
        let range = Self.ranges.first { String($0.seconds) == page.request.query["range"] } ?? Self.ranges[0]
        let now = WallClock.system.seconds
        var scope = scope
        scope["$range"] = [
            "start": .string(Moment.text(now - range.seconds)), "granularity": .integer(range.granularity),
        ]
        let views = try plots.map { plot -> View in
            guard !plot.measures.isEmpty else { return sampled(plot) }
            var step = 1.0
            let series = try plot.measures.map { label, call -> Series in
                let samples = try page.api.perform(call, in: scope).elements.compactMap { measure -> Sample? in
                    // The time, the granularity and the value.
                    guard let parts = measure.array, parts.count == 3, let time = Moment.seconds(parts[0].plain),
                        let value = parts[2].quantity
                    else { return nil }
                    step = max(step, parts[1].quantity ?? 0)
                    return (Double(now - time), value / plot.divisor)
                }
                return (label, samples)
            }
            return view(of: plot, series, span: Double(range.seconds), step: step)
        }
        let links = Self.ranges.map { other -> View in
            [
                "name": other.name, "isCurrent": other.seconds == range.seconds,
                "href": Address.of(panel.id, [("id", id), ("tab", tab), ("range", String(other.seconds))]),
            ]
        }
        return ["template": "plots", "plots": views, "ranges": plots.allSatisfy { !$0.measures.isEmpty } ? links : []]
    }

    private func sampled(_ plot: PlotDefinition) -> View {
        let step = max(scope["interval"].quantity ?? 1, 1)
        let series = plot.series.map { line -> Series in
            let values = line.template.value(in: scope).elements
            let samples = values.enumerated().map { index, value -> Sample in
                (Double(values.count - 1 - index) * step, value.quantity ?? 0)
            }
            return (line.label, samples)
        }
        return view(of: plot, series, span: max(series.first?.samples.first?.age ?? 0, step), step: step)
    }

    private func view(of plot: PlotDefinition, _ series: [Series], span: Double, step: Double) -> View {
        let (unit, threshold) = (plot.unit.text(in: scope), plot.threshold?.value(in: scope).quantity)
        let width = max(step, span / Self.maxPoints)
        let averaged = series.map { Self.averaged($0.samples.filter { 0...span ~= $0.age }, over: width) }
        let highest = averaged.joined().map { $0.value }.max()
        let area = PlotArea(highest: max(highest ?? 0, threshold ?? 0), unit: unit)
        var view = area.view(title: plot.title.text(in: scope))
        let lines = series.indices.map { index -> View in
            [
                "label": series[index].label, "class": "series-\(index)",
                "amount": series[index].samples.last.map { Format.amount(max($0.value, 0), unit: unit) },
                "runs": Self.runs(of: averaged[index], maxGap: 2.5 * width, span: span, in: area),
            ]
        }
        view.set("series", lines)
        view.set("isEmpty", highest == nil)
        view.set("threshold", threshold.map { String(area.y($0)) })
        view.set("start", "\(Format.duration(span)) ago")
        view.set("end", "now")
        return view
    }

    /// The mean of each interval that has samples, oldest first.
    private static func averaged(_ samples: [Sample], over seconds: Double) -> [Sample] {
        let groups = Dictionary(grouping: samples) { Int($0.age / seconds) }
        return groups.sorted { $0.key > $1.key }.map { _, group -> Sample in
            let count = Double(group.count)
            return group.reduce((age: 0.0, value: 0.0)) { ($0.age + $1.age / count, $0.value + $1.value / count) }
        }
    }

    /// The line is broken where samples are missing.
    private static func runs(of samples: [Sample], maxGap: Double, span: Double, in area: PlotArea) -> [View] {
        var runs: [[Sample]] = []
        for sample in samples {
            if let last = runs.last?.last, last.age - sample.age <= maxGap {
                runs[runs.count - 1].append(sample)
            } else {
                runs.append([sample])
            }
        }
        func x(_ sample: Sample) -> Int { Int((PlotArea.width * (1 - sample.age / span)).rounded()) }
        return runs.map { run in
            // The first point twice, so that a lone one is a dot.
            let points = ([run[0]] + run).map { "\(x($0)),\(area.y($0.value))" }
            return ["points": points.joined(separator: " "), "left": x(run[0]), "right": x(run[run.count - 1])]
        }
    }
}
