import NIOCore
import Ring
import StorageWire

/// The sums of a container's live rows by class, over all its shards.
struct ContainerTally {
    /// A class can occur more than once.
    var entries: [TableTally.Entry] = []
    /// Whether it has every acknowledged write, and none twice.
    var isExact = true
}

/// Asks the replicas of a container's tables for their tallies.
struct TallyRead {
    let loop: ReplicaLoop

    private static let concurrentTallies = 16
    private static let stillCounting = OperationError(
        StorageFailure(.busy, "the bucket's rows are being counted for the first time; try again later"))

    /// Costs one request to each replica of each shard, however many rows there are.
    ///
    /// - Parameter deadline: for tables from before release 1.1, whose rows the replicas have to count once.
    func tally(_ container: TableTarget, _ state: TableState, until deadline: NIODeadline)
        async throws(OperationError) -> ContainerTally
    {
        guard state.isSharded else { return try await tally(ofTable: container, until: deadline) }
        let survey = try await loop.replicas.shards.survey(container)
        let tables = survey.countedTables.sorted()
        var total = ContainerTally(isExact: survey.isExact)
        try await loop.executor.forEach(tables.count, width: Self.concurrentTallies) { index in
            let part = try await tally(ofTable: container.table(tables[index], in: loop.cluster), until: deadline)
            total.entries += part.entries
            total.isExact = total.isExact && part.isExact
        }
        return total
    }

    /// Tallies cannot be merged. Unless a majority has the same rows, that of the replica with the newest row stands.
    private func tally(ofTable table: TableTarget, until deadline: NIODeadline) async throws(OperationError)
        -> ContainerTally
    {
        let majority = Quorum(replicas: table.primaries.count).majority
        while true {
            let (tallies, failure) = await tallies(of: table, majority: majority)
            if let agreed = Self.agreed(tallies, majority) { return ContainerTally(entries: agreed.entries) }
            guard let newest = tallies.max(by: { $0.lastChange < $1.lastChange }) else { throw OperationError(failure) }
            if tallies.allSatisfy(\.isComplete) { return ContainerTally(entries: newest.entries, isExact: false) }
            guard loop.eventLoop.now < deadline else { throw Self.stillCounting }
        }
    }

    private static func agreed(_ tallies: [TableTally], _ majority: Int) -> TableTally? {
        tallies.first { tally in tally.isComplete && tallies.count { $0.digest == tally.digest } >= majority }
    }

    /// Waits for all replicas, or for a majority that agrees.
    private func tallies(of table: TableTarget, majority: Int) async -> ([TableTally], StorageFailure) {
        var tallies: [TableTally] = []
        var failure = StorageFailure(.unreachable)
        var missing = table.primaries.count
        var fanOut: FanOut?
        await loop.executor.wait(until: { done in
            fanOut = FanOut(loop) { reply, _ in
                guard missing > 0 else { return }
                if case .body(let body) = reply, let tally = try? TableTally(decoding: body) { tallies.append(tally) }
                if case .failed(let reason) = reply { failure = reason }
                missing = Self.agreed(tallies, majority) == nil ? missing - 1 : 0
                if missing == 0 { done() }
            }
            for (index, device) in table.primaries.enumerated() {
                let request = StorageRequest.replication(.shard(.tally(table.address(device))))
                fanOut?.ask(request, device: device, index: index, timeout: loop.limits.readTimeout)
            }
        })
        fanOut?.end()
        return (tallies, failure)
    }
}
