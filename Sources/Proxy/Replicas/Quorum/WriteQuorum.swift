import Ring
package import StorageWire

/// Decides when a write to the replicas of one object or table is done: durable on a majority, and listed on a majority of the
/// container's replicas.
///
/// A value without I/O: replies go in, what to do next comes out. Indices are those of the primaries. A handoff keeps data for a
/// primary that is away but never votes. The i-th primary writes the i-th row; the proxy writes it itself when that primary is away,
/// so that a lost node, which may hold one object's replica and another's container replica, costs one vote of each and not two rows.
/// If the container has more replicas than the object, the proxy also writes those extra rows, whose indices follow the primaries'.
///
/// Where consistency is eventual, handoffs vote for the primaries that are away, and one row is enough: the other replicas of the container learn of it.
package struct WriteQuorum: Sendable {
    package enum Action: Equatable, Sendable {
        case wait
        /// Write to a handoff in place of this primary; and as in `writeRows`.
        case tryHandoff(primary: Int, rows: [Int])
        /// The object is durable and only rows are lacking: write those of these primaries yourself.
        case writeRows([Int])
        /// Durable on a majority: answer the client.
        case succeed
        /// Something newer is there: write everywhere again, above it.
        case retry(above: Timestamp)
        /// No majority can be had any more.
        case fail
    }

    package enum Answer: Equatable, Sendable {
        /// Durable; `row` tells whether the listing is too.
        case stored(row: Bool)
        case superseded(Timestamp)
        case failed
        /// Not done for a reason that has to do with what is written, and that others may have too: they are heard before the write fails.
        case refused
    }

    /// `handedOff`: a handoff is asked instead, and its answer counts.
    private enum Replica { case pending, stored, failed, refused, superseded, handedOff, absent }
    private enum Listing { case pending, asked, stored, failed }

    /// One for each primary, and one with an `absent` replica for each extra row.
    private struct Place {
        var replica = Replica.pending
        var row = Listing.pending
    }

    private var places: [Place] = []
    private var newest = Timestamp.never
    private var decided = false
    private let majority: Int
    private let rowDevices: [UInt16]
    private let wantedRows: Int
    private let writesRows: Bool
    private let isEventual: Bool

    /// - Parameters:
    ///   - replicas: number of primaries, at least 1.
    ///   - writesRows: whether rows can be written without their primaries; each that is asked for is answered with `receiveRow`.
    ///   - handedOff: primaries for which handoffs were asked from the beginning.
    ///   - rowDevices: the container replica of each row, if some share one. Such rows count once.
    package init(
        replicas: Int, writesRows: Bool = false, isEventual: Bool = false, handedOff: Set<Int> = [],
        rowDevices: [UInt16] = [], extraRows: Int = 0
    ) {
        places.reserveCapacity(replicas + extraRows)
        for _ in 0..<replicas { places.append(Place()) }
        for _ in 0..<extraRows { places.append(Place(replica: .absent, row: writesRows ? .pending : .failed)) }
        for index in handedOff { places[index].replica = .handedOff }
        self.isEventual = isEventual
        majority = Quorum(replicas: replicas).majority
        self.writesRows = writesRows
        self.rowDevices = rowDevices
        // Half of an even number would meet every majority of this ring, but not of one with a replica more or less.
        wantedRows = isEventual ? 1 : Quorum(replicas: rowDevices.isEmpty ? replicas + extraRows : Set(rowDevices).count).majority
    }

    /// Those that the write has succeeded without. Nobody else sends them.
    package var unsentExtraRows: [Int] {
        places.indices.filter { places[$0].replica == .absent && places[$0].row == .pending }
    }

    /// Takes the answer of replica `index`; late answers change nothing.
    package mutating func receive(_ answer: Answer, from index: Int) -> Action {
        guard !decided, index < places.count, places[index].replica == .pending else { return .wait }
        switch answer {
        case .stored(let row):
            places[index].replica = .stored
            // A row that could not be written is in the replica's log and will be.
            if row || isEventual {
                places[index].row = .stored
            } else if places[index].row == .pending {
                places[index].row = .failed
            }
        case .superseded(let timestamp):
            places[index].replica = .superseded
            newest = max(newest, timestamp)
        case .failed, .refused:
            places[index].replica = isEventual ? .handedOff : answer == .refused ? .refused : .failed
            if !writesRows { places[index].row = .failed }
        }
        return decide(failedNow: answer == .failed || answer == .refused ? index : nil)
    }

    /// Takes the answer of a handoff that votes for the primary `index`. It knows nothing of rows.
    package mutating func receiveHandoff(_ answer: Answer, from index: Int) -> Action {
        guard !decided, index < places.count, places[index].replica == .handedOff else { return .wait }
        switch answer {
        case .stored: places[index].replica = .stored
        case .superseded(let timestamp):
            places[index].replica = .superseded
            newest = max(newest, timestamp)
        case .failed, .refused: places[index].replica = .failed
        }
        return decide(failedNow: nil)
    }

    /// Takes what became of a row that was asked for.
    package mutating func receiveRow(stored: Bool, from index: Int) -> Action {
        guard !decided, index < places.count, places[index].row == .asked else { return .wait }
        places[index].row = stored ? .stored : .failed
        return decide(failedNow: nil)
    }

    private mutating func decide(failedNow: Int?) -> Action {
        if newest != .never {
            // What was stored below the newer write is overwritten by the retry; waiting for the rest gains nothing.
            decided = true
            return .retry(above: newest)
        }
        let stored = places.count { $0.replica == .stored }
        let listed = listings { $0 == .stored }
        if stored >= majority, listed >= wantedRows {
            decided = true
            return .succeed
        }
        let mayStore = places.count { $0.replica == .pending || $0.replica == .handedOff }
        if stored + mayStore < majority || listings(where: { $0 != .failed }) < wantedRows {
            if mayStore > 0, places.contains(where: { $0.replica == .refused }) { return .wait }
            decided = true
            return .fail
        }
        let lacking = lackingRows(stored: stored)
        if let failedNow { return .tryHandoff(primary: failedNow, rows: lacking) }
        return lacking.isEmpty ? .wait : .writeRows(lacking)
    }

    /// How many container replicas have a row in such a state.
    private func listings(where matches: (Listing) -> Bool) -> Int {
        guard !rowDevices.isEmpty else { return places.count { matches($0.row) } }
        return places.indices.count { index in
            matches(places[index].row)
                && !(0..<index).contains { rowDevices[$0] == rowDevices[index] && matches(places[$0].row) }
        }
    }

    /// Not before the object is durable: a row without an object would be listed and could not be read.
    private mutating func lackingRows(stored: Int) -> [Int] {
        guard writesRows, stored >= majority else { return [] }
        let lacking = places.indices.filter { places[$0].row == .pending }
        for index in lacking { places[index].row = .asked }
        return lacking
    }
}
