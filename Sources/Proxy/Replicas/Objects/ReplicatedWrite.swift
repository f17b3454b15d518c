package import StorageWire

/// Writes one thing to all its replicas, in rounds: when a replica holds something newer, everything is written again above that, so
/// that the last acknowledged write is the one that stays.
///
/// Bound to its event loop. Says nothing about what is written: `send` does.
package final class ReplicatedWrite {
    package enum Result {
        case stored(Timestamp)
        /// A replica refused for a reason of its own (`notEmpty`, `policyConflict`, `tombstone`), or has something newer than
        /// the only time that the write may have.
        case refused(StorageReply)
        /// No majority; the last reason that was heard.
        case unavailable(StorageFailure)
    }

    package struct Shape {
        /// Number of primaries.
        package var replicas: Int
        /// The container replica that each primary writes its row to, if some share one.
        package var rowDevices: [UInt16] = []
        /// The number of container replicas that no primary writes a row to.
        package var extraRows = 0
        /// Handoffs count as the primaries do that they stand in for.
        package var isEventual = false
        /// Primaries in whose place handoffs are asked from the beginning.
        package var handedOff: Set<Int> = []
        /// The only primaries that are asked, if not all; the others are told when the write counts.
        package var reserved: Set<Int>?
        /// Those of the others that are asked too, if they turn out to be reserved before the write counts.
        var far: FarReservations?
        /// One of the others was only slow or busy, and may take part in the next attempt.
        package var omitsLiveReplica = false
        /// The write is of this time and of no later one: what is newer refuses it.
        package var timestamp: Timestamp?
        /// What is known to be there, so that the write has to be newer. A clock may be behind.
        package var floor = Timestamp.never
        /// Replies of a replica that end the write at once.
        package var refuses: (StorageReply, Int) -> Bool = { _, _ in false }
        /// Checked again before a later round.
        var admission: (any WriteAdmission)?
        var object: [UInt8] = []

        package init(replicas: Int) { self.replicas = replicas }
    }

    private let loop: ReplicaLoop
    private let shape: Shape
    private let send: (Int, Timestamp) -> Void
    private let sendToHandoff: (Int, Int, Timestamp) -> Bool
    private let sendRow: ((Int, Timestamp) -> Void)?
    private var completion: ((Result) -> Void)?
    /// The completion, between two rounds.
    private var suspended: ((Result) -> Void)?
    private var quorum: WriteQuorum
    private var timestamp: Timestamp
    private var round = 0
    /// Primaries whose handoffs are asked once the write counts. What a handoff alone has would come to the primaries later, and no listing
    /// would tell of it.
    private var awaitingHandoff: [Int] = []
    /// Where handoffs count: how many were asked in this round, and for which primaries.
    private var handoffs = 0
    private var handedOff: Set<Int>
    private var lastFailure = StorageFailure(.unreachable)
    private var fullReplicas = 0
    private var wasOneBusy = false
    /// The fence of each replica that has refused this round because of it.
    private var fences: [Int: UInt64] = [:]
    /// Set while a reserved write is being sent: the fences' refusals that have come at once.
    private var earlyRefusals: [(reply: StorageReply, index: Int)]?
    /// Those of `shape.far` that have not replied to their reservation.
    private var undecided: [Int] = []

    /// - Parameters:
    ///   - send: sends the write with this timestamp to the replica of this index; the reply to the newest such message, and to no
    ///     older one, goes to `receive`.
    ///   - sendToHandoff: does the same with a handoff in place of that primary, the one of that number; false when there is none. The reply goes
    ///     to `receiveHandoff`.
    ///   - sendRow: writes the row of that primary without it; the reply goes to `receiveRow`. `nil` when there are no rows, or
    ///     only the primaries can make them.
    package init(
        _ loop: ReplicaLoop, shape: Shape, send: @escaping (Int, Timestamp) -> Void,
        sendToHandoff: @escaping (Int, Int, Timestamp) -> Bool, sendRow: ((Int, Timestamp) -> Void)? = nil,
        completion: @escaping (Result) -> Void
    ) {
        self.loop = loop
        self.shape = shape
        self.send = send
        self.sendToHandoff = sendToHandoff
        self.sendRow = sendRow
        self.completion = completion
        quorum = WriteQuorum(shape, writesRows: sendRow != nil)
        handedOff = shape.handedOff
        timestamp = shape.timestamp ?? loop.timestamps.next(after: shape.floor)
    }

    package func start() {
        guard shape.replicas > 0 else { return finish(.unavailable(.unknownPolicy)) }
        undecided = shape.far?.replicas ?? []
        if let reserved = shape.reserved {
            for index in 0..<shape.replicas where !reserved.contains(index) && !undecided.contains(index) {
                act(on: quorum.receive(.failed, from: index))
            }
        }
        transmitAll()
        shape.far?.observe { [weak self] index, mayJoin in self?.decide(far: index, mayJoin: mayJoin) }
    }

    private func decide(far index: Int, mayJoin: Bool) {
        guard completion != nil else { return }
        undecided.removeAll { $0 == index }
        if mayJoin { send(index, timestamp) } else { act(on: quorum.receive(.failed, from: index)) }
    }

    /// Takes the reply of a primary.
    package func receive(_ reply: StorageReply, from index: Int) {
        if earlyRefusals != nil, case .failed(let failure) = reply, failure.reason == .closed {
            earlyRefusals?.append((reply, index))
            return
        }
        guard completion != nil, index < shape.replicas, let answer = answer(reply, from: index) else { return }
        act(on: quorum.receive(answer, from: index))
    }

    /// Takes the reply of a handoff, which counts only where consistency is eventual.
    package func receiveHandoff(_ reply: StorageReply, from primary: Int) {
        guard completion != nil, shape.isEventual, handedOff.contains(primary),
            let answer = answer(reply, from: primary)
        else { return }
        switch answer {
        case .failed, .refused: handOff(primary)
        case .stored, .superseded: act(on: quorum.receiveHandoff(answer, from: primary))
        }
    }

    /// `nil` when the reply was the end of the write.
    private func answer(_ reply: StorageReply, from index: Int) -> WriteQuorum.Answer? {
        switch reply {
        case .stored(let row): return .stored(row: row)
        case .tableStored: return .stored(row: true)
        case .superseded(let newest): return .superseded(newest)
        case .failed(let failure) where failure.reason == .closed:
            fences[index] = failure.fence
            guard fences.count * 2 > shape.replicas else { return .refused }
            finish(.unavailable(self.failure))
            return nil
        case .failed(let failure):
            lastFailure = failure
            if failure.reason == .full { fullReplicas += 1 }
            if failure.reason == .busy { wasOneBusy = true }
        // It has given up a later conditional write, which may be somewhere: nothing newer has to be there, as "superseded" says.
        case .conditionFailed(let floor) where shape.timestamp == nil: return .superseded(floor)
        case .conditionFailed:
            lastFailure = StorageFailure(
                .busy, "a conditional write stands against it, or it is one that came too late")
        default:
            guard !shape.refuses(reply, index) else {
                finish(.refused(reply))
                return nil
            }
            lastFailure = StorageFailure(.busy, "the replicas disagree about what is there")
            return .refused
        }
        return .failed
    }

    /// Takes the reply to a row that was written without its primary.
    package func receiveRow(_ reply: StorageReply, from index: Int) {
        guard completion != nil else { return }
        switch reply {
        // Superseded: a newer write of the name is listed already.
        case .stored, .superseded: act(on: quorum.receiveRow(stored: true, from: index))
        case .failed(let failure):
            lastFailure = failure
            act(on: quorum.receiveRow(stored: false, from: index))
        default: act(on: quorum.receiveRow(stored: false, from: index))
        }
    }

    package func cancel() { (completion, suspended) = (nil, nil) }

    private func act(on action: WriteQuorum.Action) {
        switch action {
        case .wait: break
        case .tryHandoff(let primary, let rows):
            // Where handoffs count, they are asked at once.
            if shape.isEventual { handOff(primary) } else { awaitingHandoff.append(primary) }
            writeRows(rows)
        case .writeRows(let primaries): writeRows(primaries)
        case .succeed:
            awaitingHandoff += undecided
            handOffWaiting()
            if shape.extraRows > 0 { writeRows(quorum.unsentExtraRows) }
            finish(.stored(timestamp))
        case .fail: finish(.unavailable(failure))
        case .retry(let newest): retry(above: newest)
        }
    }

    /// A minority of full devices is no reason to tell a client that the store is full, if trying again may succeed.
    private var failure: StorageFailure {
        if let fence = fences.values.max() { return .closed(fence: fence) }
        let hasRoom = (shape.replicas - fullReplicas) * 2 > shape.replicas
        guard lastFailure.reason == .full, hasRoom, wasOneBusy || shape.omitsLiveReplica else { return lastFailure }
        return .fullAndSlow
    }

    /// Has another device keep what is a primary's: the primary's own handoff or, where handoffs count, the next one that was not asked yet.
    private func handOff(_ primary: Int) {
        guard shape.isEventual else {
            _ = sendToHandoff(primary, primary, timestamp)
            return
        }
        handedOff.insert(primary)
        let number = handoffs
        handoffs += 1
        if !sendToHandoff(primary, number, timestamp) { act(on: quorum.receiveHandoff(.failed, from: primary)) }
    }

    private func handOffWaiting() {
        let waiting = awaitingHandoff
        awaitingHandoff = []
        for primary in waiting where completion != nil { handOff(primary) }
    }

    private func writeRows(_ primaries: [Int]) {
        let current = round
        for index in primaries where completion != nil && round == current { sendRow?(index, timestamp) }
    }

    private func retry(above newest: Timestamp) {
        guard shape.timestamp == nil else { return finish(.refused(.superseded(newest))) }
        round += 1
        guard round < loop.limits.maximumWriteRounds else {
            return finish(.unavailable(StorageFailure(.busy, "newer writes kept arriving")))
        }
        guard let admission = shape.admission, admission.needsCheck(on: loop) else { return restart(above: newest) }
        // The newer write may have come with settings that this one does not know of. Replies are ignored meanwhile.
        suspended = completion.take()
        loop.executor.spawn { [self] in
            var refusal: OperationError?
            do throws(OperationError) {
                try await admission.checkBeforeWrite(to: shape.object, on: loop)
            } catch {
                refusal = error
            }
            completion = suspended.take()
            guard completion != nil else { return }
            if let refusal { finish(.unavailable(refusal.failure ?? .contended)) } else { restart(above: newest) }
        }
    }

    private func restart(above newest: Timestamp) {
        awaitingHandoff = []
        handoffs = 0
        fences = [:]
        handedOff = shape.handedOff
        timestamp = loop.timestamps.next(after: newest)
        quorum = WriteQuorum(shape, writesRows: sendRow != nil)
        start()
    }

    private func transmitAll() {
        let current = round
        // A replica that does not get the write stays reserved for seconds, which its repetition would wait for.
        if shape.reserved != nil { earlyRefusals = [] }
        defer { earlyRefusals.take()?.forEach { receive($0.reply, from: $0.index) } }
        for index in 0..<shape.replicas where shape.reserved?.contains(index) ?? true {
            // A reply may come at once and start another round.
            guard completion != nil, round == current else { return }
            send(index, timestamp)
        }
    }

    private func finish(_ result: Result) {
        let completion = completion
        self.completion = nil
        completion?(result)
    }
}

extension WriteQuorum {
    fileprivate init(_ shape: ReplicatedWrite.Shape, writesRows: Bool) {
        self.init(
            replicas: shape.replicas, writesRows: writesRows, isEventual: shape.isEventual, handedOff: shape.handedOff,
            rowDevices: shape.rowDevices, extraRows: shape.extraRows)
    }
}
