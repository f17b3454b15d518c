import ArgumentParser
import Daemon

/// Converts option values with units. A bare number keeps the option's own unit; the option checks its range.
enum OptionValues {
    @Sendable static func seconds(_ text: String) throws -> Double {
        guard let value = Double(text) ?? Quantities.seconds(text) else {
            throw ValidationError("expected seconds, or a duration such as \(Quantities.durationExamples)")
        }
        return value
    }

    @Sendable static func wholeSeconds(_ text: String) throws -> Int {
        guard let value = Int(text) ?? Quantities.wholeSeconds(text).map({ Int($0) }) else {
            throw ValidationError("expected whole seconds, or a duration such as 90s, 15m, 1h30m or 7d")
        }
        return value
    }

    @Sendable static func wholeDays(_ text: String) throws -> Int {
        if let days = Int(text) { return days }
        guard Double(text) == nil, let seconds = Quantities.wholeSeconds(text), seconds % 86_400 == 0 else {
            throw ValidationError("expected whole days, or a duration such as 90d or 26w")
        }
        return Int(seconds / 86_400)
    }

    @Sendable static func size(_ text: String) throws -> Int64 {
        guard let value = Int64(text) ?? Quantities.bytes(text) else {
            throw ValidationError("expected a whole number, or a size such as \(Quantities.sizeExamples)")
        }
        return value
    }

    @Sendable static func wholeMebibytes(_ text: String) throws -> Int {
        guard let value = Int(text) ?? Quantities.bytes(text, bareUnit: 1 << 20).map({ Int($0 >> 20) }) else {
            throw ValidationError("expected MiB, or a size such as \(Quantities.sizeExamples)")
        }
        return value
    }
}
