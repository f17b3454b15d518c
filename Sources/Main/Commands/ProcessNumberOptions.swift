import Access
import ArgumentParser
import StorageWire

/// What tells apart the timestamps of processes that have no cluster map to number them.
struct ProcessNumberOptions: ParsableArguments {
    private static let numbers = 0...1023

    @Option(
        help: """
            A number from 0 to 1023 that no other process of this kind has. It orders writes of the same instant. \
            The default is random.
            """)
    var processNumber: Int?

    func validate() throws {
        if let processNumber, !Self.numbers.contains(processNumber) {
            throw ValidationError("--process-number must be from 0 to \(Self.numbers.upperBound)")
        }
    }

    func tieBreak(isOfWorkers: Bool) throws -> UInt64 {
        let random = try RandomBytes.makeUInt64()
        guard let processNumber else { return random }
        return TimestampSource.tieBreak(node: processNumber, isOfWorkers: isOfWorkers, start: random)
    }
}
