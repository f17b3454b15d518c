/// Requests per second that depend on how many objects a container has: between two sizes that are given the rate changes evenly, above the last one it stays.
struct SizedRates: Equatable, Sendable {
    private struct Step: Equatable, Sendable {
        var size: UInt64
        var rate: Double
    }

    /// By size.
    private var steps: [Step] = []

    static let highest = 1e9
    private static let maximumSteps = 32

    /// From `SIZE:RATE` pairs.
    init(_ values: SettingValues, _ setting: Setting) throws(SettingError) {
        for item in values.list(setting) {
            let parts = item.split(separator: ":", omittingEmptySubsequences: false)
            guard parts.count == 2, let size = parts[0].utf8.trimmed.decimal,
                let rate = Double(String(decoding: parts[1].utf8.trimmed, as: UTF8.self)),
                rate > 0, rate <= Self.highest, !steps.contains(where: { $0.size == size }),
                steps.count < Self.maximumSteps
            else { throw values.wrong(setting) }
            steps.append(Step(size: size, rate: rate))
        }
        steps.sort { $0.size < $1.size }
    }

    var isEmpty: Bool { steps.isEmpty }

    var dependOnSize: Bool { steps.count > 1 || steps.first?.size != 0 }

    /// `nil` where there is no limit: below the first size.
    func rate(at size: UInt64) -> Double? {
        guard let index = steps.lastIndex(where: { $0.size <= size }) else { return nil }
        let step = steps[index]
        guard index + 1 < steps.count else { return step.rate }
        let next = steps[index + 1]
        return step.rate + (next.rate - step.rate) * Double(size - step.size) / Double(next.size - step.size)
    }

    /// As `/info` has it.
    var json: String { "[" + steps.map { "[\($0.size),\($0.rate)]" }.joined(separator: ",") + "]" }
}
