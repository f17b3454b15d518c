import ArgumentParser
import Daemon

/// Converts option values with units. A bare number keeps the option's own unit; the option checks its range.
package enum OptionValues {
    @Sendable package static func seconds(_ text: String) throws -> Double {
        guard let value = Double(text) ?? Quantities.seconds(text) else {
            throw ValidationError("expected seconds, or a duration such as \(Quantities.durationExamples)")
        }
        return value
    }

    @Sendable package static func wholeSeconds(_ text: String) throws -> Int {
        guard let value = Int(text) ?? Quantities.wholeSeconds(text).map({ Int($0) }) else {
            throw ValidationError("expected whole seconds, or a duration such as 90s, 15m, 1h30m or 7d")
        }
        return value
    }

    @Sendable package static func wholeDays(_ text: String) throws -> Int {
        if let days = Int(text) { return days }
        guard Double(text) == nil, let seconds = Quantities.wholeSeconds(text), seconds % 86_400 == 0 else {
            throw ValidationError("expected whole days, or a duration such as 90d or 26w")
        }
        return Int(seconds / 86_400)
    }

    @Sendable package static func size(_ text: String) throws -> Int64 {
        guard let value = Int64(text) ?? Quantities.bytes(text) else {
            throw ValidationError("expected a whole number, or a size such as \(Quantities.sizeExamples)")
        }
        return value
    }

    @Sendable package static func wholeMebibytes(_ text: String) throws -> Int {
        guard let value = Int(text) ?? Quantities.bytes(text, bareUnit: 1 << 20).map({ Int($0 >> 20) }) else {
            throw ValidationError("expected MiB, or a size such as \(Quantities.sizeExamples)")
        }
        return value
    }

    /// Whether a value names a PostgreSQL server. A `#` would be taken for the start of a schema's name.
    package static func isPostgreSQL(_ url: String) -> Bool {
        ["postgresql://", "postgres://"].contains { url.hasPrefix($0) } && !url.contains("#")
    }
}
