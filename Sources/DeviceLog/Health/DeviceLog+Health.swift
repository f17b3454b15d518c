internal import Synchronization

/// Whether the disk works. Nothing here waits for it, except the probe on the device's own threads.
extension DeviceLog {
    /// The bytes of memory in its caches, by their names in the metrics.
    package var cachedBytes: [String: Int] {
        ["index_blocks": indexHome.blockCache.inUse, "recent_log": reader.recent.size, "journals": catalog.journalSize]
    }

    /// Samples between two probes of a healthy disk, which only read. A sick one is probed every second, with a write.
    private static let probeInterval = 5 * DeviceHealth.samplesPerSecond

    package var health: DeviceHealth { state.withLock { $0.health } }

    /// Whether requests are refused at once.
    package var isAvoided: Bool { workers.isAvoided }

    /// Takes a sample. Call it `DeviceHealth.samplesPerSecond` times a second.
    package func observe() -> DeviceHealth {
        let sample = watch.takeSample()
        let isReadOnly = stream.figures.withLock { $0.failure != nil }
        let (health, probeWrites): (DeviceHealth, Bool?) = state.withLock { state in
            state.health.note(sample)
            let writes = isReadOnly || state.health.condition != .healthy
            state.samplesSinceProbe += 1
            let isDue = state.samplesSinceProbe >= (writes ? DeviceHealth.samplesPerSecond : Self.probeInterval)
            guard isDue, !state.isProbing, !state.isClosed else { return (state.health, nil) }
            (state.isProbing, state.samplesSinceProbe) = (true, 0)
            return (state.health, writes)
        }
        if let probeWrites { workers.submit { [self] in probe(writes: probeWrites) } }
        return health
    }

    /// Refuses requests from now on and fails those that wait, or serves them again. Returns whether that is a change.
    @discardableResult
    package func avoid(_ isAvoided: Bool) -> Bool {
        guard workers.avoid(isAvoided) else { return false }
        for completion in queue.refuseWrites(isAvoided) {
            completion.sink.deliver([FinishedWrite(completion: completion, outcome: .failed(.unresponsive))])
        }
        return true
    }

    private func probe(writes: Bool) {
        let began = watch.tick
        var failure: FileError?
        do throws(FileError) {
            // First, so that nothing is written below a mount point whose disk has gone.
            try watched.readSentinel()
            if writes {
                let file = try watched.open("\(directory.path)/probe", .create)
                try [UInt8(1)].withBytes { (bytes) throws(FileError) in try file.write(bytes, at: 0) }
                try file.sync()
            }
        } catch {
            failure = error
        }
        watch.noteProbe(from: began, error: failure, hasWritten: writes)
        state.withLock { $0.isProbing = false }
    }
}
