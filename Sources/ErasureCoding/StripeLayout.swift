package import Ring

/// How a body is spread over its data fragments.
///
/// The body is cut into stripes of one unit for each data fragment. The last stripe has smaller units, so that it needs
/// fewer than `scheme.data` bytes of padding.
package struct StripeLayout: Equatable, Sendable {
    /// Consecutive bytes of the body within one data fragment.
    package struct Slice: Equatable, Sendable {
        package var fragment: Int
        /// Offsets in the fragment.
        package var range: Range<Int64>
    }

    package let scheme: ErasureScheme
    /// Bytes that a full stripe has in each fragment.
    package let unit: Int

    private static let maximumStripe = 2 << 20
    private static let maximumWithParity = 4 << 20

    package init(_ scheme: ErasureScheme, unit: Int) {
        self.scheme = scheme
        self.unit = unit
    }

    /// The layout for a new body. Wide codes get smaller units, because a stripe is held in memory.
    package init(_ scheme: ErasureScheme, preferredUnit: Int) {
        var unit = max(1, preferredUnit)
        while unit * scheme.data > Self.maximumStripe || unit * scheme.fragments > Self.maximumWithParity { unit /= 2 }
        self.init(scheme, unit: unit)
    }

    /// Bytes of the body in a full stripe.
    package var stripe: Int { unit * scheme.data }

    /// The unit of a stripe that has so many bytes of the body.
    package func unit(ofStripe length: Int) -> Int { (length + scheme.data - 1) / scheme.data }

    /// The length of each fragment of a body.
    package func fragmentLength(ofBody size: Int64) -> Int64 {
        size / Int64(stripe) * Int64(unit) + Int64(unit(ofStripe: Int(size % Int64(stripe))))
    }

    /// Where a range of a body is stored, in order. The range must lie within one stripe and within the body.
    package func slices(of range: Range<Int64>, inBody size: Int64) -> [Slice] {
        let number = range.lowerBound / Int64(stripe)
        let start = number * Int64(stripe)
        let width = Int64(unit(ofStripe: Int(min(Int64(stripe), size - start))))
        var slices: [Slice] = []
        var offset = range.lowerBound
        while offset < range.upperBound {
            let (fragment, skipped) = (offset - start).quotientAndRemainder(dividingBy: width)
            let length = min(width - skipped, range.upperBound - offset)
            let first = number * Int64(unit) + skipped
            slices.append(Slice(fragment: Int(fragment), range: first..<first + length))
            offset += length
        }
        return slices
    }
}
