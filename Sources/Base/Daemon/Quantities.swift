/// Parses sizes and durations as people type them: `10GiB`, `1.5 TB`, `90s`, `1h30m`.
///
/// Units may be in any letter case. Negative values, exponents and unknown units are refused.
package enum Quantities {
    /// For help texts and error messages.
    package static let sizeExamples = "512MiB, 10GiB or 2TB"
    /// For help texts and error messages.
    package static let durationExamples = "500ms, 30s, 15m, 1h30m or 7d"

    /// The maximum length of the text, in bytes.
    private static let maxLength = 64
    /// The maximum number of digits in one number. With the largest unit, the product fits 128 bits.
    private static let maxDigits = 19

    private static let second: Int64 = 1_000_000_000
    private static let durationUnits: [String: Int64] = [
        "ms": 1_000_000, "s": second, "sec": second, "m": 60 * second, "min": 60 * second, "h": 3600 * second,
        "d": 86_400 * second, "w": 604_800 * second,
    ]

    /// Returns a size in bytes, or `nil` if the text is not a size or does not fit `Int64`.
    ///
    /// `KiB` to `PiB` and the single letters `K` to `P` are powers of 1024; `kB` to `PB` are powers of 1000. A fraction
    /// of a byte is rounded down where the unit is larger than a byte, and refused otherwise.
    ///
    /// - Parameter bareUnit: the number of bytes that a number without a unit counts.
    package static func bytes(_ text: String, bareUnit: Int64 = 1) -> Int64? {
        guard let terms = terms(text), terms.count == 1, let term = terms.first,
            let unit = term.unit.isEmpty ? bareUnit : sizeUnit(term.unit), unit > 1 || term.divisor == 1
        else { return nil }
        return term.value(in: unit)
    }

    /// Returns a duration in nanoseconds, or `nil` if the text is not a duration or does not fit `Int64`.
    ///
    /// The units are `ms`, `s` (`sec`), `m` (`min`), `h`, `d` and `w`. Several terms go from the largest unit to the
    /// smallest. A number without a unit counts seconds.
    package static func nanoseconds(_ text: String) -> Int64? {
        guard let terms = terms(text) else { return nil }
        if terms.count == 1, terms[0].unit.isEmpty { return terms[0].value(in: second) }
        var (total, previousUnit) = (Int64(0), Int64.max)
        for term in terms {
            guard let unit = durationUnits[term.unit], unit < previousUnit, let value = term.value(in: unit),
                value <= Int64.max - total
            else { return nil }
            total += value
            previousUnit = unit
        }
        return total
    }

    /// Returns a duration in seconds, with a fraction.
    package static func seconds(_ text: String) -> Double? {
        nanoseconds(text).map { Double($0) / Double(second) }
    }

    /// Returns a duration in seconds, or `nil` if it is not a whole number of seconds.
    package static func wholeSeconds(_ text: String) -> Int64? {
        nanoseconds(text).flatMap { $0 % second == 0 ? $0 / second : nil }
    }

    private static func sizeUnit(_ unit: String) -> Int64? {
        if unit == "b" { return 1 }
        guard let letter = unit.first, let index = Array("kmgtp").firstIndex(of: letter) else { return nil }
        switch unit.dropFirst() {
        case "", "i", "ib": return 1 << (10 * Int64(index + 1))
        case "b": return (0...index).reduce(1) { value, _ in value * 1000 }
        default: return nil
        }
    }

    /// A decimal number, `digits / divisor`, and its unit in lower case.
    private struct Term {
        var digits: UInt64
        var divisor: UInt64
        var unit: String

        func value(in unit: Int64) -> Int64? {
            Int64(exactly: UInt128(digits) * UInt128(unit.magnitude) / UInt128(divisor))
        }
    }

    private static func terms(_ text: String) -> [Term]? {
        guard text.utf8.count <= maxLength else { return nil }
        var rest = Array(text.utf8)[...]
        func take(while isWanted: (UInt8) -> Bool) -> ArraySlice<UInt8> {
            let taken = rest.prefix(while: isWanted)
            rest = rest.dropFirst(taken.count)
            return taken
        }
        var terms: [Term] = []
        repeat {
            let whole = take { $0 &- 48 < 10 }
            let points = take { $0 == UInt8(ascii: ".") }.count
            let fraction = take { $0 &- 48 < 10 }
            guard points <= 1, (1...maxDigits).contains(whole.count + fraction.count) else { return nil }
            _ = take { $0 == UInt8(ascii: " ") }
            let unit = take { ($0 | 32) &- 97 < 26 }.map { $0 | 32 }
            _ = take { $0 == UInt8(ascii: " ") }
            terms.append(
                Term(
                    digits: (Array(whole) + fraction).reduce(0) { $0 * 10 + UInt64($1 - 48) },
                    divisor: fraction.reduce(1) { value, _ in value * 10 }, unit: String(decoding: unit, as: UTF8.self))
            )
        } while !rest.isEmpty
        return terms
    }
}
