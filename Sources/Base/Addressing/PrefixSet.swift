/// The addresses of any number of prefixes. A lookup takes logarithmic time.
package struct PrefixSet: Sendable {
    /// In order, and no two overlap.
    package let prefixes: [IPPrefix]

    package init(_ prefixes: [IPPrefix]) { self.prefixes = IPPrefix.merged(prefixes) }

    /// Whether the set has any address of `prefix`.
    package func overlaps(_ prefix: IPPrefix) -> Bool { !overlapping(prefix).isEmpty }

    /// Whether the set has every address of `prefix`.
    package func contains(_ prefix: IPPrefix) -> Bool { overlapping(prefix).first?.contains(prefix) == true }

    /// The parts of `prefix` that are not in the set, in order.
    package func gaps(in prefix: IPPrefix) -> [IPPrefix] {
        guard overlaps(prefix) else { return [prefix] }
        guard !contains(prefix) else { return [] }
        return [prefix.first, prefix.last].flatMap { gaps(in: IPPrefix($0, length: prefix.length + 1)) }
    }

    /// The first prefix of this length within `range` that has no address of the set.
    package func firstGap(length: Int, in range: IPPrefix) -> IPPrefix? {
        range.firstFree(length: length, used: Array(overlapping(range)))
    }

    private func overlapping(_ prefix: IPPrefix) -> ArraySlice<IPPrefix> {
        let start = firstIndex { $0.last >= prefix.first }
        let end = firstIndex { $0.first > prefix.last }
        return prefixes[start..<end]
    }

    /// A binary search: `isPast` is false for the prefixes before the result, and true for all others.
    private func firstIndex(where isPast: (IPPrefix) -> Bool) -> Int {
        var range = prefixes.indices
        while !range.isEmpty {
            let middle = range.lowerBound + range.count / 2
            range = isPast(prefixes[middle]) ? range.lowerBound..<middle : middle + 1..<range.upperBound
        }
        return range.lowerBound
    }
}
