/// Decides the next step that makes etcd's members those of the cluster map. It does no I/O.
struct EtcdMembership {
    /// A line of `etcdctl member list`.
    struct Entry: Equatable {
        let id: String
        /// Empty until the member has started.
        let name: String
        let peerURL: String
        let isLearner: Bool
    }

    enum Step: Equatable {
        case remove(id: String)
        /// As a learner, so that a member that never starts costs no majority.
        case add
        case start
        case promote(id: String)
        /// The node has another address now.
        case update(id: String)
        /// etcd has removed this node's member, so its data is of no use.
        case discardData
        /// Another node has to act.
        case wait
        case done
    }

    let entries: [Entry]
    let members: [ControlMember]

    /// Reads the simple output format. The JSON has IDs that do not fit an `Int`.
    static func parse(_ list: String) -> [Entry] {
        list.split(separator: "\n").compactMap { line in
            let fields = line.split(separator: ", ", omittingEmptySubsequences: false).map(String.init)
            guard fields.count >= 6 else { return nil }
            return Entry(id: fields[0], name: fields[2], peerURL: fields[3], isLearner: fields[5] == "true")
        }
    }

    /// Whether so many of the voters have been removed from the cluster that the rest can decide nothing.
    static func hasLostMajority(voters: [String], members: [ControlMember]) -> Bool {
        voters.count { name in members.contains { $0.engineName == name } } <= voters.count / 2
    }

    var voters: [String] { entries.filter { !$0.isLearner }.map(\.name).sorted() }

    func next(for own: ControlMember, hasData: Bool, isRunning: Bool) -> Step {
        if let stranger = entries.first(where: { member(of: $0) == nil }) { return .remove(id: stranger.id) }
        guard let entry = entries.first(where: { member(of: $0) == own }) else {
            return !hasData ? .add : isRunning ? .wait : .discardData
        }
        // A member that has lost its log must not vote with its old ID.
        guard hasData || isRunning else { return entry.name.isEmpty ? .start : .remove(id: entry.id) }
        guard entry.peerURL == own.etcdPeerURL else { return .update(id: entry.id) }
        guard !entry.isLearner else { return .promote(id: entry.id) }
        return members.count < ControlPlan.fullSize || voters.count == members.count ? .done : .wait
    }

    /// For `--initial-cluster`.
    var initialCluster: String {
        entries.map { "\(member(of: $0)?.engineName ?? $0.name)=\($0.peerURL)" }.joined(separator: ",")
    }

    private func member(of entry: Entry) -> ControlMember? {
        members.first { entry.name.isEmpty ? $0.etcdPeerURL == entry.peerURL : $0.engineName == entry.name }
    }
}
