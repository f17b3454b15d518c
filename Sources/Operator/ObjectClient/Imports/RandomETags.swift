import Synchronization

/// Notes that a source gives out ETags that only look like MD5s, as MinIO does with `--no-compat`.
final class RandomETags: Sendable {
    private let unmatched = Atomic(0)

    /// The versions that were copied although their ETag is not that of their bytes.
    var count: Int { unmatched.load(ordering: .relaxed) }

    /// From the first such version on, an ETag is compared after the copy, so that no object is sent twice.
    var areExpected: Bool { count > 0 }

    func note() { unmatched.add(1, ordering: .relaxed) }
}
