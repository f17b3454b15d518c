import Ring
package import StorageWire

/// Decides which replica's answer to a read is the right one: the newest of a majority.
///
/// A value without I/O. The first replica is asked for everything, a second one only for its version; the machine asks further
/// ones as answers are missing, late or differ. Where consistency is eventual, handoffs are asked as well, and the newest of the first few that can be
/// reached is the right one: those are the places that writes go to.
package struct ReadQuorum: Sendable {
    package enum Version: Equatable, Comparable, Sendable {
        case absent
        case tombstone(Timestamp)
        /// `body`: when the body was put, if other metadata has come since.
        case live(Timestamp, body: Timestamp? = nil)

        package var timestamp: Timestamp {
            switch self {
            case .absent: .never
            case .tombstone(let timestamp), .live(let timestamp, _): timestamp
            }
        }

        /// The newest body or deletion counts, and of the same body the newest metadata: what was to change metadata of a body that is replaced or deleted is
        /// void, whatever its time.
        package static func < (left: Version, right: Version) -> Bool { left.order < right.order }

        /// Whether this is the other one, or that with newer metadata.
        package func hasBody(of other: Version) -> Bool { order.0 == other.order.0 && !(self < other) }

        private var order: (Timestamp, Timestamp) {
            switch self {
            case .absent: (.never, .never)
            case .tombstone(let timestamp): (timestamp, Timestamp(rawValue: .max))
            case .live(let timestamp, let body): (body ?? timestamp, timestamp)
            }
        }
    }

    package enum Action: Equatable, Sendable {
        case wait
        /// Ask this replica for its version.
        case askVersion(Int)
        /// Ask this replica for everything: it has the newest.
        case askAll(Int)
        /// The answer of this replica is the one; the replicas in `stale` were seen to be behind it.
        case answer(from: Int, stale: [Int])
        /// A majority says that nothing is there.
        case notFound(Version)
        /// There is no majority yet, but a damaged replica can be repaired from one that has responded.
        case awaitRepair
        /// No majority can be had.
        case fail
    }

    private enum Replica: Equatable { case unasked, asked(full: Bool), answered(Version, full: Bool), failed }

    private var replicas: [Replica]
    private let majority: Int
    private var decided = false
    /// Ask all replicas before answering (`X-Newest`).
    private let asksAll: Bool
    /// A majority need not wait for those that are silent.
    private var isLate = false
    private var hasDamage = false
    /// Whether a version that a majority lacks is passed over, as if its replicas had not responded. Spreading it could
    /// change a snapshot.
    private let ignoresMinority: Bool
    /// A replica whose version was passed over.
    private(set) var minorityHolder: Int?
    /// Whether all replicas are asked, and awaited until they are late.
    private let surveys: Bool
    /// Where consistency is eventual: how many of the replicas are primaries. The others are handoffs.
    private let primaries: Int?
    /// What a replica that was asked again, for everything, had before.
    private var awaited = Version.absent

    /// - Parameters:
    ///   - replicas: those that may be asked, in this order.
    ///   - eventualPrimaries: where consistency is eventual, how many of them are primaries.
    package init(
        replicas: Int, asksAll: Bool = false, eventualPrimaries: Int? = nil, ignoresMinority: Bool = false,
        surveys: Bool = false
    ) {
        self.surveys = surveys
        self.ignoresMinority = ignoresMinority
        self.replicas = Array(repeating: .unasked, count: replicas)
        majority = Quorum(replicas: eventualPrimaries ?? replicas).majority
        self.asksAll = asksAll
        primaries = eventualPrimaries
    }

    /// The replicas to ask at the start: the first one for everything.
    package mutating func begin() -> (full: Int, versions: Range<Int>) {
        let wanted = asksAll || surveys ? replicas.count : majority
        for index in 0..<wanted { replicas[index] = .asked(full: index == 0) }
        return (0, 1..<wanted)
    }

    package mutating func receive(_ version: Version, full: Bool, from index: Int) -> Action {
        guard !decided, index < replicas.count else { return .wait }
        replicas[index] = .answered(version, full: full)
        return decide()
    }

    package mutating func receiveFailure(from index: Int, isDamaged: Bool = false) -> Action {
        guard !decided, index < replicas.count else { return .wait }
        hasDamage = hasDamage || isDamaged
        replicas[index] = .failed
        return decide()
    }

    /// The replicas that were asked take longer than they use to: another one joins them, in full unless a full answer has come. When there is no
    /// other one, what a majority says counts as if the silent ones had failed; what they still say is heard.
    package mutating func receiveSilence() -> Action {
        guard !decided else { return .wait }
        if primaries != nil, !asksAll, case let newest = newestAnswer, newest != .absent, !(newest < awaited) {
            isLate = true
            return decide()
        }
        if let next = replicas.firstIndex(of: .unasked) {
            let hasFull = replicas.contains { if case .answered(_, full: true) = $0 { true } else { false } }
            replicas[next] = .asked(full: !hasFull)
            return hasFull ? .askVersion(next) : .askAll(next)
        }
        guard !isLate, !asksAll else { return .wait }
        isLate = true
        return decide()
    }

    /// Replicas that answered with something older than this.
    package func staleReplicas(than newest: Version) -> [Int] {
        replicas.indices.filter { index in
            if case .answered(let version, _) = replicas[index] { version < newest } else { false }
        }
    }

    /// A replica that has exactly this.
    package func holder(of version: Version) -> Int? {
        replicas.firstIndex { if case .answered(version, _) = $0 { true } else { false } }
    }

    /// A replica with metadata for a body that something newer replaced or deleted, if the metadata is later than that: a POST that it took because it
    /// did not have the newer one yet. By its time it refuses what counts.
    package func holderOfVoid(above newest: Version) -> Int? {
        replicas.firstIndex { replica in
            guard case .answered(let version, _) = replica else { return false }
            // A transition and a change of the replication status can pick the same timestamp.
            if case .live = newest, version.timestamp == newest.timestamp { return version < newest }
            return version < newest && version.timestamp > newest.timestamp
        }
    }

    /// How many more replicas must have a version before a majority has it or something newer.
    package func lacking(_ version: Version) -> Int {
        guard primaries == nil else { return 0 }
        let holders = replicas.count { if case .answered(let held, _) = $0 { !(held < version) } else { false } }
        return max(0, majority - holders)
    }

    private mutating func decide() -> Action {
        var answered = 0
        var asked = 0
        for replica in replicas {
            switch replica {
            case .answered: answered += 1
            case .asked: asked += 1
            case .unasked, .failed: break
            }
        }
        let newest = newestAnswer
        if let primaries { return decideEventually(newest, answered: answered, asked: asked, primaries: primaries) }
        if answered < majority || (asksAll && asked > 0) {
            if answered + asked >= majority { return .wait }
            if let next = askNext() { return next }
            if hasDamage, newest != .absent { return end(.awaitRepair) }
            return hasDamage && asked > 0 ? .wait : end(.fail)
        }
        if surveys, asked > 0, !isLate { return .wait }
        // A write that a minority holds may have been refused to its client: before anybody is shown it, the others are asked.
        if lacking(newest) > 0 {
            if ignoresMinority, staleReplicas(than: newest).count >= majority {
                minorityHolder = holder(of: newest)
                while let index = holder(of: newest) { replicas[index] = .failed }
                return decide()
            }
            if asked > 0, !isLate || ignoresMinority { return .wait }
            if let next = askNext() { return next }
        }
        if case .live = newest { return answer(newest) }
        return end(.notFound(newest))
    }

    private var newestAnswer: Version {
        var newest = Version.absent
        for replica in replicas { if case .answered(let version, _) = replica { newest = max(newest, version) } }
        return newest
    }

    /// A write counts when a majority of the first places that could be reached has it, as many places as there are primaries. So the newest counts of a
    /// majority that has anything, or of as many answers as there are primaries; that nothing is there is believed after twice as many.
    private mutating func decideEventually(_ newest: Version, answered: Int, asked: Int, primaries: Int) -> Action {
        if asked > 0, asksAll || newest < awaited { return .wait }
        let holders = replicas.count { if case .answered(let version, _) = $0 { version != .absent } else { false } }
        let isSettled =
            if newest == .absent {
                answered >= 2 * primaries
            } else {
                isLate || answered >= primaries || holders >= majority
            }
        if !isSettled {
            if asked > 0, !isLate { return .wait }
            if let next = askNext() { return next }
            if answered == 0 { return asked > 0 ? .wait : end(.fail) }
        }
        guard case .live = newest else { return end(.notFound(newest)) }
        if let full = replicas.firstIndex(of: .answered(newest, full: true)) {
            return end(.answer(from: full, stale: []))
        }
        guard let holder = holder(of: newest) else { return end(.fail) }
        awaited = newest
        replicas[holder] = .asked(full: true)
        return .askAll(holder)
    }

    private mutating func answer(_ newest: Version) -> Action {
        var stale: [Int] = []
        var full: Int?
        var other: Int?
        for (index, replica) in replicas.enumerated() {
            guard case .answered(let version, let isFull) = replica else { continue }
            if version == newest {
                if isFull { full = full ?? index } else { other = other ?? index }
            } else {
                stale.append(index)
            }
        }
        if let full { return end(.answer(from: full, stale: stale)) }
        guard let other else { return end(.fail) }
        replicas[other] = .asked(full: true)
        return .askAll(other)
    }

    private mutating func askNext() -> Action? {
        guard let next = replicas.firstIndex(of: .unasked) else { return nil }
        // Whoever has failed to answer in full may have been the only one asked for the body.
        let hasFull = replicas.contains {
            switch $0 {
            case .answered(let version, full: true): version != .absent
            case .asked(full: true): true
            default: false
            }
        }
        replicas[next] = .asked(full: !hasFull)
        return hasFull ? .askVersion(next) : .askAll(next)
    }

    private mutating func end(_ action: Action) -> Action {
        decided = true
        return action
    }
}
