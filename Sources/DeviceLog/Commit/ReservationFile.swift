internal import Logging
internal import Ring
internal import Synchronization

/// The file `reservations`: conditional writes that may be on another replica, and that a restart must not forget.
package final class ReservationFile: Sendable {
    static let maximumEntries = 2048
    private static let magic: UInt32 = 0x5652_4652
    private static let entrySize = 25

    private let directory: DeviceDirectory
    private let path: String
    private let logger: Logger
    /// The writes that had not arrived before the last stop. Each lasts until `Write.forgetGivenUp`.
    package let abandoned: [AwaitedWrite]
    private let hasFailed = Mutex(false)

    /// Whether the last attempt to write the file has failed. Each batch tries again.
    package var isUnsaved: Bool { hasFailed.withLock { $0 } }

    init(_ directory: DeviceDirectory, _ catalog: Catalog, _ logger: Logger) {
        self.directory = directory
        self.logger = logger
        path = "\(directory.path)/reservations"
        abandoned = Self.read(path, directory.fileSystem, logger).filter { write in
            (try? catalog.object(write.key))?.bodyTimestamp ?? 0 < write.timestamp
        }
    }

    /// Writes the file if a batch has changed what belongs in it. If that fails, so do the batch's requests to persist.
    func save(
        _ reservations: inout Reservations, batch: [QueuedOperation], from first: Int, _ outcomes: inout [WriteOutcome]
    ) {
        guard let writes = reservations.takeUnsaved() else { return }
        do {
            try directory.replace(path, with: Self.encode(writes))
            hasFailed.withLock { $0 = false }
        } catch {
            if !isUnsaved { logger.error("Failed to save the reservations", metadata: ["errno": "\(error.errno)"]) }
            hasFailed.withLock { $0 = true }
            reservations.noteFailedSave()
            for index in outcomes.indices {
                guard case .write(.persistReservation) = batch[first + index].operation else { continue }
                outcomes[index] = .failed(DeviceLogError(error))
            }
        }
    }

    /// A damaged file counts as empty: it holds no data, so it must not keep the device closed.
    private static func read(_ path: String, _ fileSystem: any FileSystem, _ logger: Logger) -> [AwaitedWrite] {
        do {
            guard let bytes = try fileSystem.readFile(path, limit: 8 + maximumEntries * entrySize) else { return [] }
            if let writes = decode(bytes) { return writes }
        } catch {}
        logger.warning("Ignoring a damaged file of reservations", metadata: ["path": "\(path)"])
        return []
    }

    private static func encode(_ writes: [AwaitedWrite]) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(little: magic)
        for write in writes {
            bytes.append(write.key.policy)
            bytes.append(little: write.key.hash.high)
            bytes.append(little: write.key.hash.low)
            bytes.append(little: write.timestamp)
        }
        bytes.append(little: bytes.withUnsafeBytes { CRC32C.checksum($0) })
        return bytes
    }

    private static func decode(_ bytes: [UInt8]) -> [AwaitedWrite]? {
        bytes.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            guard reader.next(UInt32.self) == magic else { return nil }
            var writes: [AwaitedWrite] = []
            while reader.remaining > 4 {
                guard let policy = reader.next(UInt8.self), let high = reader.next(UInt64.self),
                    let low = reader.next(UInt64.self), let timestamp = reader.next(UInt64.self)
                else { return nil }
                let key = ObjectKey(policy: policy, hash: PathHash(high: high, low: low))
                writes.append(AwaitedWrite(key: key, timestamp: timestamp))
            }
            return reader.next(UInt32.self) == CRC32C.checksum(bytes.part(0, bytes.count - 4)) ? writes : nil
        }
    }
}

/// A conditional write for which a device has reserved an object.
package struct AwaitedWrite: Hashable, Sendable {
    package let key: ObjectKey
    package let timestamp: UInt64
}
