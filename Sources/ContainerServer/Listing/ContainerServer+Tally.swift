import DeviceLog
import NIOCore
import StorageWire

extension ContainerServer {
    /// Of counting in one request, which then takes well below its timeout even on a hard disk.
    private static let maxTallySteps = 16

    func tally(_ table: TableAddress, in log: DeviceLog, call: ServerCall) {
        if let known = try? RowTallies(on: log).message(for: table, maxSteps: 0), known.isComplete {
            return call.reply(.body(known.encoded()))
        }
        log.reply(to: call) {
            try RowTallies(on: log).message(for: table, maxSteps: Self.maxTallySteps).map { .body($0.encoded()) }
                ?? .failed(StorageFailure(.busy, "the device does not know yet that the upgrade is finished"))
        }
    }
}

extension RowTallies {
    fileprivate func message(for table: TableAddress, maxSteps: Int) throws(DeviceLogError) -> TableTally? {
        guard let (tally, stats) = try tally(of: table.key, maxSteps: maxSteps) else { return nil }
        let entries = tally.entries.map {
            TableTally.Entry(key: $0.key, rows: $0.rows, bytes: $0.bytes, otherBytes: $0.otherBytes)
        }
        return TableTally(
            digest: stats.digest, lastChange: Timestamp(rawValue: stats.lastChange), isComplete: tally.isComplete,
            entries: entries)
    }
}
