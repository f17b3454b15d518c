import DeviceLog

/// Runs in which the syncs of all replicas fail at once, as on one thin pool or SAN.
extension Simulation {
    /// One in four seeds from here on has this fault. Lower ones keep the runs for which tests recorded them.
    private static let firstSharedVolumeSeed: UInt64 = 17_987_950_000_000_000

    static func hasSharedVolume(seed: UInt64) -> Bool { seed >= firstSharedVolumeSeed && seed % 17 < 4 }

    /// Each node later reopens its devices or is restarted. The page cache outlives both, and is evicted after them.
    func failAllSyncs(for time: UInt64) {
        timeline.add("the syncs of all nodes fail for \(time / 1_000_000) ms")
        for node in nodes where node.running != nil {
            node.failSyncs(true)
            world.after(time, in: outside) { node.failSyncs(false) }
            let recovery = time + world.microseconds(1_000...1_000_000)
            let isKilled = world.chance(0.2)
            world.after(recovery, in: outside) { [self] in
                guard isLoading else { return }
                if isKilled { restart(node, after: Self.second / 1_000, losesPower: false) } else { node.reopen() }
            }
            world.after(recovery + world.microseconds(2_000...3_000_000), in: outside) { [self] in
                timeline.add("the page cache of node \(node.number) is evicted")
                node.evictCache()
            }
        }
    }

    /// The other replicas usually hide a record that was only ever in the page cache.
    func checkForPhantomRecords() throws {
        for (index, node) in nodes.enumerated() where index != shape.rotten {
            for (device, log) in node.running?.order ?? [] where log.statistics().corruptRecords > 0 {
                throw Failure(description: "device \(device) has found damaged records on a sound disk")
            }
        }
    }
}
