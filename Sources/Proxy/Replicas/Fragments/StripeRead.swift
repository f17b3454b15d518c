import ErasureCoding
import NIOCore
import Ring

/// The reads that produce one range within a stripe, and the assembly of their results. No I/O.
final class StripeRead {
    /// The fragments to read, each with its offsets.
    let reads: [(fragment: Int, range: Range<Int64>)]
    private let slices: [StripeLayout.Slice]
    /// Set when a data fragment has to be decoded.
    private let transform: FragmentTransform?
    private var results: [ByteBuffer?]

    /// Reads only the wanted bytes if their fragments are available. Otherwise it reads the offsets that cover them
    /// from `scheme.data` fragments. Returns `nil` if there are too few.
    ///
    /// - Parameters:
    ///   - available: fragment indexes in ascending order.
    ///   - lastTransform: reused if it fits, and replaced otherwise.
    init?(
        _ slices: [StripeLayout.Slice], scheme: ErasureScheme, available: [Int], lastTransform: inout FragmentTransform?
    ) {
        self.slices = slices
        let missing = slices.map(\.fragment).filter { !available.contains($0) }
        if missing.isEmpty {
            transform = nil
            reads = slices.map { ($0.fragment, $0.range) }
        } else {
            let sources = Array(available.prefix(scheme.data))
            if lastTransform?.sources != sources || lastTransform?.targets != missing {
                lastTransform = FragmentTransform(scheme, from: sources, to: missing)
            }
            guard lastTransform != nil, let start = slices.map(\.range.lowerBound).min(),
                let end = slices.map(\.range.upperBound).max()
            else { return nil }
            transform = lastTransform
            reads = sources.map { ($0, start..<end) }
        }
        results = Array(repeating: nil, count: reads.count)
    }

    var isComplete: Bool { results.allSatisfy { $0 != nil } }

    /// Takes the result of `reads[number]`. Returns `false` if it has the wrong length.
    func receive(_ bytes: ByteBuffer, for number: Int) -> Bool {
        guard bytes.readableBytes == reads[number].range.count else { return false }
        results[number] = bytes
        return true
    }

    /// The bytes of the range in order, once `isComplete`.
    func assemble() -> [ByteBuffer] {
        let read = results.compactMap { $0 }
        guard let transform else { return read }
        let fragments = transform.sources + transform.targets
        let buffers = read + transform.apply(to: read, allocator: PieceMemory.allocator)
        return slices.compactMap { slice in
            guard let buffer = fragments.firstIndex(of: slice.fragment).map({ buffers[$0] }) else { return nil }
            let skipped = Int(slice.range.lowerBound - reads[0].range.lowerBound)
            return buffer.getSlice(at: buffer.readerIndex + skipped, length: slice.range.count)
        }
    }
}
