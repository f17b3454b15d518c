extension BidirectionalCollection {
    /// Returns the collection without the elements at both ends that `isDropped` accepts.
    @inlinable
    package func trimming(where isDropped: (Element) -> Bool) -> SubSequence {
        guard let first = firstIndex(where: { !isDropped($0) }), let last = lastIndex(where: { !isDropped($0) })
        else { return self[endIndex...] }
        return self[first...last]
    }
}

extension StringProtocol {
    /// The string without white space at both ends.
    package var trimmed: SubSequence { trimming(where: \.isWhitespace) }
}
