import Daemon
import DeviceLog
import NIOCore
import StorageWire

extension ObjectFetcher {
    /// Stores a deletion that another device has. On the event loop.
    ///
    /// Where it ends an object, the listing is told as well. The other device may have been the only one to hear of the deletion, and its container
    /// replica too; once all copies are gone nobody knows the name, and with that one disk the listing would keep the object for good.
    ///
    /// - Parameter isPatient: no client waits for it.
    func storeDeletion(
        of key: ObjectKey, at timestamp: Timestamp, on device: UInt16, _ log: DeviceLog, isPatient: Bool,
        whenCompleted: @escaping (WriteOutcome) -> Void
    ) {
        let store = { [server, eventLoop] (row: PendingUpdate?) in
            // In the same batch or an earlier one. What fails it fails the deletion too, unless the device is busy for just that moment.
            if let row {
                log.submit(
                    .pending(payload: row.encoded()), isPatient: isPatient,
                    completion: IgnoredOutcome(sink: server.sinks.sink(for: eventLoop)))
            }
            server.submit(.delete(key, timestamp: timestamp.rawValue), to: log, on: eventLoop, isPatient: isPatient) {
                if case .stored(let position) = $0 { log.confirm(position) }
                whenCompleted($0)
            }
        }
        let kind = try? log.version(of: key, mayBlock: false).kind
        guard kind != .absent, kind != .tombstone else { return store(nil) }
        server.workers.run(on: eventLoop, inBackground: isPatient) { [rowTarget] () -> PendingUpdate? in
            guard let head = Self.head(of: key, in: log), let target = rowTarget(head, key.policy, device) else {
                return nil
            }
            return PendingUpdate(
                PutRow(TableRow(removed: head.object, policy: key.policy, timestamp: timestamp), to: target))
        }.assumeIsolated().whenComplete { store(try? $0.get()) }
    }

    /// Of a copy, damaged or not; nil when there is none, or nothing of it can be read. Blocks.
    private static func head(of key: ObjectKey, in log: DeviceLog) -> ObjectHead? {
        let metadata =
            if case .live(let object) = try? log.object(key, body: .none, mayBlock: true) { object.metadata } else {
                try? log.quarantinedMetadata(key)
            }
        return metadata.flatMap { try? ObjectHead(decoding: $0) }
    }
}
