package import Ring
internal import Synchronization

/// Reads a device's journal of changed objects. It is in memory, and begins anew with each start.
package struct DeviceJournal: Sendable {
    private let log: DeviceLog

    package init(_ log: DeviceLog) { self.log = log }

    /// The maximum number of entries.
    package var limit: Int { log.configuration.journalEntries }

    /// Returns all changes since the reader's last call, or `nil` if there was none or its cursor has fallen off.
    /// Never blocks.
    package func take(for reader: JournalReader) -> JournalSlice? {
        log.catalog.memory.withLock { $0.journal.take(for: reader) }
    }

    /// `nil` if some of the positions are not kept. Never blocks.
    package func entries(in positions: Range<UInt64>) -> JournalSlice? {
        log.catalog.memory.withLock { $0.journal.entries(in: positions) }
    }

    /// Returns where a comparison begins, and keeps the entries from there on; `nil` if the cursor has fallen off.
    ///
    /// - Parameter cursor: `nil` for the one that the reader used last.
    package func hold(for reader: JournalReader, from cursor: UInt64?) -> UInt64? {
        log.catalog.memory.withLock { $0.journal.hold(for: reader, from: cursor) }
    }

    /// As `DeviceLog.digests`, with the position at which they hold. Beyond 16 bits they may include later changes.
    package func digests(
        policy: UInt8, partPower: Int, partitions: [UInt32]
    ) throws(DeviceLogError) -> (digests: [UInt64], position: UInt64) {
        guard partPower > 16 else {
            return log.catalog.memory.withLock {
                ($0.digests.values(policy: policy, width: 1 << (16 - partPower), of: partitions), $0.journal.end)
            }
        }
        let position = log.catalog.memory.withLock { $0.journal.end }
        return (try log.digests(policy: policy, partPower: partPower, partitions: partitions), position)
    }

    /// The versions that some objects had at a position, without their data's timestamps; `nil` if the position is not
    /// kept. Blocks.
    package func versions(
        policy: UInt8, of hashes: [PathHash], at position: UInt64
    ) throws(DeviceLogError) -> [ObjectVersion]? {
        var present: [ObjectVersion] = []
        for hash in hashes {
            present.append(try log.catalog.object(ObjectKey(policy: policy, hash: hash))?.version ?? .absent)
        }
        // Taken after the lookups, so it has every change that they may have seen.
        let later = log.catalog.memory.withLock {
            position <= $0.journal.end ? $0.journal.entries(in: position..<$0.journal.end) : nil
        }
        guard let later else { return nil }
        guard let lowest = hashes.min(), let highest = hashes.max() else { return [] }
        var earlier: [PathHash: ObjectVersion] = [:]
        later.forEach { entry in
            guard entry.policy == policy, entry.hash >= lowest, entry.hash <= highest, earlier[entry.hash] == nil
            else { return }
            earlier[entry.hash] = ObjectVersion(kind: entry.oldKind, timestamp: entry.oldTimestamp, dataTimestamp: 0)
        }
        return zip(hashes, present).map { hash, version in
            earlier[hash] ?? ObjectVersion(kind: version.kind, timestamp: version.timestamp, dataTimestamp: 0)
        }
    }

    /// What a version adds to the digest of its partition, unless it is absent.
    package static func digest(_ hash: PathHash, timestamp: UInt64, kind: ObjectVersion.Kind) -> UInt64 {
        Digests.digest(hash, ObjectVersion(kind: kind, timestamp: timestamp, dataTimestamp: 0))
    }
}
