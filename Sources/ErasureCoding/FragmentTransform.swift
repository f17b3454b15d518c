internal import CISAL
package import NIOCore
package import Ring

/// Computes some fragments of a body from `data` others, with ISA-L. This is both encoding and decoding.
///
/// The code is linear byte by byte, so it applies to any range that is taken at the same offset from each fragment.
package struct FragmentTransform: Sendable {
    package let sources: [Int]
    package let targets: [Int]
    private let tables: [UInt8]

    /// Returns `nil` unless `sources` are `scheme.data` different fragments and `targets` are fragments too.
    package init?(_ scheme: ErasureScheme, from sources: [Int], to targets: [Int]) {
        // Every square part of a Cauchy matrix can be inverted. That is not true of ISA-L's Vandermonde matrix.
        var generator = [UInt8](repeating: 0, count: scheme.fragments * scheme.data)
        gf_gen_cauchy1_matrix(&generator, Int32(scheme.fragments), Int32(scheme.data))
        self.init(generator: generator, data: scheme.data, from: sources, to: targets)
    }

    /// The same for MinIO's code, in which fragment `i` is the value of a polynomial at `i`.
    package init?(polynomialOf data: Int, fragments: Int, from sources: [Int], to targets: [Int]) {
        guard 1...256 ~= fragments, data > 0 else { return nil }
        let generator = (0..<fragments).flatMap { point in
            sequence(first: UInt8(1)) { gf_mul($0, UInt8(point)) }.prefix(data)
        }
        self.init(generator: generator, data: data, from: sources, to: targets)
    }

    /// - Parameter generator: a row of `k` coefficients for each fragment.
    private init?(generator: [UInt8], data k: Int, from sources: [Int], to targets: [Int]) {
        guard sources.count == k, !targets.isEmpty, (sources + targets).allSatisfy((0..<generator.count / k).contains)
        else { return nil }
        var known = sources.flatMap { generator[$0 * k..<($0 + 1) * k] }
        var inverse = [UInt8](repeating: 0, count: k * k)
        guard gf_invert_matrix(&known, &inverse, Int32(k)) == 0 else { return nil }
        var rows = [UInt8](repeating: 0, count: targets.count * k)
        for (row, target) in targets.enumerated() {
            for column in 0..<k {
                for term in 0..<k {
                    rows[row * k + column] ^= gf_mul(generator[target * k + term], inverse[term * k + column])
                }
            }
        }
        var tables = [UInt8](repeating: 0, count: 32 * k * targets.count)
        ec_init_tables(Int32(k), Int32(targets.count), &rows, &tables)
        self.sources = sources
        self.targets = targets
        self.tables = tables
    }

    /// Returns one buffer for each target.
    ///
    /// - Precondition: `inputs` has one buffer for each source, and all have the same length.
    package func apply(to inputs: [ByteBuffer], allocator: ByteBufferAllocator = ByteBufferAllocator()) -> [ByteBuffer]
    {
        let length = inputs.first?.readableBytes ?? 0
        precondition(inputs.count == sources.count && inputs.allSatisfy { $0.readableBytes == length })
        var output = allocator.buffer(capacity: length * targets.count)
        output.writeWithUnsafeMutableBytes(minimumWritableBytes: length * targets.count) { memory in
            let start = memory.baseAddress?.assumingMemoryBound(to: UInt8.self)
            var to = targets.indices.map { start?.advanced(by: $0 * length) }
            withExtendedLifetime(inputs) {
                var from = inputs.map { input in
                    input.withUnsafeReadableBytes {
                        UnsafeMutablePointer(mutating: $0.baseAddress?.assumingMemoryBound(to: UInt8.self))
                    }
                }
                tables.withUnsafeBufferPointer { tables in
                    ec_encode_data(
                        Int32(length), Int32(sources.count), Int32(targets.count),
                        UnsafeMutablePointer(mutating: tables.baseAddress), &from, &to)
                }
            }
            return length * targets.count
        }
        return targets.compactMap { _ in output.readSlice(length: length) }
    }
}
