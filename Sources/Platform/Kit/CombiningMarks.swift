import HTTPServer
import JSON

// Comparing or hashing a string sorts each run of combining marks, in quadratic time. So long runs are refused before
// any service sees them.

extension String {
    /// In a row, as in Unicode's stream-safe format.
    package static let maxCombiningMarks = 30

    /// Whether a run of combining marks exceeds `maxCombiningMarks`.
    package var hasTooManyMarks: Bool {
        var run = 0
        return unicodeScalars.contains { scalar in
            let isMark =
                scalar.value >= 0x300
                && (scalar.properties.isGraphemeExtend || scalar.properties.canonicalCombiningClass != .notReordered)
            run = isMark ? run + 1 : 0
            return run > Self.maxCombiningMarks
        }
    }
}

extension JSONValue {
    var hasTooManyMarks: Bool {
        switch self {
        case .null, .bool, .integer, .number: false
        case .string(let text): text.hasTooManyMarks
        case .array(let values): values.contains(where: \.hasTooManyMarks)
        case .object(let members): members.contains { $0.name.hasTooManyMarks || $0.value.hasTooManyMarks }
        }
    }
}

extension RequestHead {
    var hasTooManyMarks: Bool {
        let target = String(decoding: pathAndQuery, as: UTF8.self)
        var isFound = RequestTarget.decoded(target[...], plusIsBlank: false).hasTooManyMarks
        forEachField { _, value in
            guard !isFound, value.contains(where: { $0 >= 0x80 }) else { return }
            isFound = String(decoding: value, as: UTF8.self).hasTooManyMarks
        }
        return isFound
    }
}

extension Fault {
    package static let tooManyMarks = invalid(
        "A string has more than \(String.maxCombiningMarks) combining marks in a row.")
}
