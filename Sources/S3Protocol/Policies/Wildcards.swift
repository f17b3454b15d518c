internal import Access
private import Glibc
internal import JSON

extension JSONValue {
    /// A text, or a list of texts; `nil` for anything else.
    var texts: [[UInt8]]? {
        let elements = array ?? [self]
        let texts = elements.compactMap { $0.string.map { Array($0.utf8) } }
        return texts.count == elements.count ? texts : nil
    }
}

/// Limits the work that policies may cause for one request. A request that exceeds it is denied.
///
/// A policy has many patterns, variables make them as long as a header, and one request can name 1,000 keys. A step is
/// about the work for one byte.
package final class MatchBudget {
    private static let stepsPerRequest = 16 << 20

    private var remaining = MatchBudget.stepsPerRequest

    /// Set if the questions stand for many requests.
    let probe: PolicyProbe?

    /// Creates the budget of one request.
    package init(probe: PolicyProbe? = nil) { self.probe = probe }

    var isExhausted: Bool { remaining < 0 }

    /// Returns whether the steps are within the budget.
    func spend(_ steps: Int) -> Bool {
        if !isExhausted { remaining -= steps }
        return !isExhausted
    }

    /// The same for bytes that are only copied or compared in bulk.
    func spend(bulk bytes: Int) -> Bool { spend(bytes / 16) }
}

/// A pattern in which `*` stands for any text and `?` for one byte.
struct Wildcards: Sendable {
    /// What is between two stars. Its length is fixed.
    private struct Segment: Sendable {
        var bytes: [UInt8] = []
        /// The ascending offsets of `?`.
        var holes: [Int] = []
    }

    /// The cost of one call of `memcmp`.
    private static let stepsPerComparison = 16

    /// One more than there are stars.
    private var segments = [Segment()]

    /// Creates the pattern that matches only the empty text.
    init() {}

    init(_ pattern: some Sequence<UInt8>) {
        for byte in pattern { append(patternByte: byte) }
    }

    mutating func append(patternByte byte: UInt8) {
        let last = segments.count - 1
        if byte == UInt8(ascii: "*") {
            if last == 0 || !segments[last].bytes.isEmpty { segments.append(Segment()) }
            return
        }
        if byte == UInt8(ascii: "?") { segments[last].holes.append(segments[last].bytes.count) }
        segments[last].bytes.append(byte)
    }

    /// Appends bytes that stand for themselves, also `*` and `?`.
    mutating func append(literal bytes: [UInt8]) { segments[segments.count - 1].bytes.append(contentsOf: bytes) }

    /// The only text that matches; `nil` if the pattern has wildcards.
    var literal: [UInt8]? { segments.count == 1 && segments[0].holes.isEmpty ? segments[0].bytes : nil }

    static func match(_ pattern: some Sequence<UInt8>, _ text: [UInt8]) -> Bool {
        Wildcards(pattern).matches(text, MatchBudget())
    }

    /// The first and last segment are anchored. For each of the others the leftmost place is the best, so there is no
    /// backtracking. False when the budget runs out.
    func matches(_ text: [UInt8], _ budget: MatchBudget) -> Bool {
        let (first, last) = (segments[0], segments[segments.count - 1])
        guard segments.count > 1 else {
            return text.count == first.bytes.count && Self.occurs(first, in: text, at: 0, budget)
        }
        var start = first.bytes.count
        let end = text.count - last.bytes.count
        guard start <= end, Self.occurs(first, in: text, at: 0, budget), Self.occurs(last, in: text, at: end, budget)
        else { return false }
        for segment in segments[1..<segments.count - 1] {
            guard let found = Self.find(segment, in: text, start..<end, budget) else { return false }
            start = found + segment.bytes.count
        }
        return true
    }

    /// Which of some texts a pattern matches.
    enum Coverage: Equatable {
        case nothing, everything, unknown
        /// None but this longer text, or those that begin with it.
        case only([UInt8], isPrefix: Bool)
    }

    /// - Parameter isPrefix: whether `text` stands for all texts that begin with it.
    func coverage(of text: [UInt8], isPrefix: Bool, _ budget: MatchBudget) -> Coverage {
        guard isPrefix else { return matches(text, budget) ? .everything : .nothing }
        if let literal { return literal.starts(with: text) ? .only(literal, isPrefix: false) : .nothing }
        if segments.last?.bytes.isEmpty == true, matches(text, budget) { return .everything }
        let first = segments[0]
        let holes = Set(first.holes)
        guard budget.spend(first.bytes.count),
            zip(first.bytes, text).enumerated().allSatisfy({ $1.0 == $1.1 || holes.contains($0) })
        else { return .nothing }
        let start = Array(first.bytes.prefix(first.holes.first ?? .max))
        return start.count > text.count ? .only(start, isPrefix: true) : .unknown
    }

    /// The segment must fit into the text at that offset.
    private static func occurs(_ segment: Segment, in text: [UInt8], at offset: Int, _ budget: MatchBudget) -> Bool {
        guard budget.spend(bulk: segment.bytes.count), budget.spend(segment.holes.count * stepsPerComparison) else {
            return false
        }
        return text.withUnsafeBytes { text in
            segment.bytes.withUnsafeBytes { bytes in
                guard let given = text.baseAddress, let wanted = bytes.baseAddress else { return bytes.isEmpty }
                var start = 0
                for hole in segment.holes {
                    guard memcmp(given + offset + start, wanted + start, hole - start) == 0 else { return false }
                    start = hole + 1
                }
                return memcmp(given + offset + start, wanted + start, bytes.count - start) == 0
            }
        }
    }

    private static func find(_ segment: Segment, in text: [UInt8], _ range: Range<Int>, _ budget: MatchBudget) -> Int? {
        guard segment.bytes.count <= range.count else { return nil }
        let lastStart = range.upperBound - segment.bytes.count
        var offset = range.lowerBound
        while offset <= lastStart, budget.spend(4 * stepsPerComparison) {
            if segment.holes.first != 0 {
                let next = text.withUnsafeBytes { text -> Int? in
                    guard let base = text.baseAddress,
                        let place = memchr(base + offset, Int32(segment.bytes[0]), lastStart - offset + 1)
                    else { return nil }
                    return UnsafeRawPointer(place) - base
                }
                guard budget.spend(bulk: (next ?? lastStart) - offset), let next else { return nil }
                offset = next
            }
            if occurs(segment, in: text, at: offset, budget) { return offset }
            offset += 1
        }
        return nil
    }
}
