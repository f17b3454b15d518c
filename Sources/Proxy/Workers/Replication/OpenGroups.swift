/// The `BacklogGroup`s that a lane is working on. Decides when each is dissolved, and which entries it leaves. No I/O.
///
/// A key counts as sent only if its replication began after the group was read, and succeeded.
struct OpenGroups {
    /// The arguments of `Backlog.dissolve`.
    struct Dissolution: Equatable {
        var name: [UInt8]
        var unsent: [BacklogEntry]
    }

    private struct Group {
        var unsent: [BacklogEntry] = []
        /// The keys that are waiting for their turn, or running.
        var unfinished: Set<[UInt8]> = []
        var hasProgress = false
        var isSlow = false
    }

    private var groups: [[UInt8]: Group] = [:]
    private var dissolving: Set<[UInt8]> = []

    /// No more keys begin while this many groups are being dissolved.
    private static let maxDissolving = 32

    var hasRoom: Bool { dissolving.count < Self.maxDissolving }

    /// The groups that a listing which begins now has to skip.
    var names: Set<[UInt8]> { dissolving.union(groups.keys) }

    /// Begins with the groups of a page. `finish` has to follow for each of their entries.
    mutating func open(_ entries: [BacklogEntry]) {
        for entry in entries {
            guard let name = entry.group, groups[name, default: Group()].unfinished.insert(entry.key).inserted else {
                continue
            }
            groups[name]?.unsent.append(entry)
        }
    }

    /// Notes entries that were sent, or have failed or been skipped. Returns the groups to dissolve now.
    mutating func finish(_ entries: [BacklogEntry], areSent: Bool) -> [Dissolution] {
        entries.compactMap { entry in
            guard let name = entry.group, groups[name]?.unfinished.remove(entry.key) != nil else { return nil }
            if areSent {
                groups[name]?.unsent.removeAll { $0.key == entry.key }
                groups[name]?.hasProgress = true
            }
            return groups[name]?.unfinished.isEmpty == true ? close(name) : nil
        }
    }

    /// Closes the groups that have waited only for running keys since the previous call. Otherwise a long transfer would
    /// delay the retries of the other keys, and those that were sent would count as waiting.
    mutating func closeSlow(isRunning: ([UInt8]) -> Bool) -> [Dissolution] {
        let stalled = groups.filter { $0.value.unfinished.allSatisfy(isRunning) }
        for name in stalled.keys { groups[name]?.isSlow = true }
        let slow = stalled.filter(\.value.isSlow).keys.sorted { $0.lexicographicallyPrecedes($1) }
        return slow.compactMap { close($0) }
    }

    /// Call it when a dissolution has ended, also with a failure.
    mutating func release(_ name: [UInt8]) { dissolving.remove(name) }

    /// A group of which nothing was sent stays as it is. All its keys may be another node's.
    private mutating func close(_ name: [UInt8]) -> Dissolution? {
        guard let group = groups.removeValue(forKey: name), group.hasProgress else { return nil }
        dissolving.insert(name)
        return Dissolution(name: name, unsent: group.unsent)
    }
}
