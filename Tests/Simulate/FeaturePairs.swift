import Simulation

/// In how many seeds of the bucket simulation each pair of features has had an effect.
struct FeaturePairs {
    private static let features = BucketFeature.allCases

    /// Row by row.
    private(set) var counts: [Int]

    init(counts: [Int]) {
        self.counts = counts.isEmpty ? Array(repeating: 0, count: Self.features.count * Self.features.count) : counts
    }

    mutating func add(_ used: Set<BucketFeature>) {
        let indices = Self.features.indices.filter { used.contains(Self.features[$0]) }
        for row in indices {
            for column in indices { counts[row * Self.features.count + column] += 1 }
        }
    }

    /// The lower half of the table. A feature's column is the one in which its row ends.
    var table: String {
        func padded(_ text: String, _ width: Int) -> String {
            String(repeating: " ", count: max(0, width - text.count)) + text
        }
        return Self.features.indices.map { row in
            padded(Self.features[row].rawValue, 14)
                + (0...row).map { padded("\(counts[row * Self.features.count + $0])", 5) }.joined()
        }.joined(separator: "\n")
    }
}
