import Glibc

/// What differs between `make test`, whose verdict depends only on the commit, and `make test-all`.
package enum TestRun {
    /// Whether this is `make test-all`: new seeds, long rounds, and limits on elapsed time.
    package static let isFull = getenv("RINGFORT_TEST_ALL").map { $0.pointee != 0 } ?? false

    /// The seed of randomized tests: `RINGFORT_TEST_SEED` if set, a new one in a full run, otherwise a fixed one.
    package static let seed: UInt64 =
        getenv("RINGFORT_TEST_SEED").flatMap { UInt64(String(cString: $0)) }
        ?? (isFull ? .random(in: 1...UInt64.max / 2) : 20_261_226)

    /// How many seeds or rounds a slow test runs: `count` in a full run, otherwise a quarter of it.
    package static func rounds<Count: BinaryInteger>(_ count: Count) -> Count {
        isFull ? count : count / 4
    }

    /// Whether `elapsed` is acceptable. Only a full run enforces the limit, because a busy machine can exceed any.
    package static func allows(_ elapsed: Duration, limit: Duration) -> Bool {
        !isFull || elapsed < limit
    }
}
