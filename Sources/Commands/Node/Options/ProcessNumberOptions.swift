import Access
import ArgumentParser
import Daemon
import Logging
import NIOCore
import Ring
import Storage
import StorageWire

/// What tells apart the timestamps of processes that have no cluster map to number them.
struct ProcessNumberOptions: ParsableArguments {
    @Option(
        help: """
            A number from 0 to 1023 that no other process of this kind has. It orders writes of the same instant. \
            By default a storage process uses its lowest device id, and a proxy leases a free number.
            """)
    var processNumber: Int?

    func validate() throws {
        if let processNumber, !ProcessNumbers.all.contains(processNumber) {
            throw ValidationError("--process-number must be from 0 to \(ProcessNumbers.all.upperBound - 1)")
        }
    }

    /// Of the storage process whose lowest device id this is.
    func tieBreak(ofLowestID id: Int, in table: DeviceTable, logger: Logger) throws -> UInt64 {
        let processes = Dictionary(grouping: table.devices.values) { "\($0.ip):\($0.port)" }
        let lowestIDs = Set(processes.values.compactMap { $0.map(\.id).min() })
        let number = processNumber ?? ProcessNumbers.number(ofLowestID: id, among: lowestIDs)
        if number == nil { logger.error("Found no free process number; writes of the same instant may be lost") }
        return TimestampSource.tieBreak(
            node: number ?? .random(in: ProcessNumbers.all), isOfWorkers: true, start: try RandomBytes.makeUInt64())
    }
}

/// Leases a proxy's number before it serves, and keeps that lease.
final class ProxyNumber {
    /// With the first number.
    let tieBreak: UInt64
    private let claim: ProcessNumberClaim
    private let start: UInt64
    private let storage: DeviceTable.Connected
    private let eventLoop: any EventLoop
    private var renewals: RepeatedTask?

    /// - Parameter storage: connections of its own, so that a failed renewal delays no client's request.
    init(
        _ fixed: Int?, formats: FormatLevel, storage: DeviceTable.Connected, on eventLoop: any EventLoop, logger: Logger
    ) throws {
        let start = try RandomBytes.makeUInt64()
        let claim = ProcessNumberClaim(
            fixed: fixed, holder: start, formats: formats, nodes: storage.remote, logger: logger)
        let number = try eventLoop.flatSubmit { claim.renew(on: eventLoop) }.wait()
        tieBreak = TimestampSource.tieBreak(node: number, isOfWorkers: false, start: start)
        self.start = start
        self.claim = claim
        self.storage = storage
        self.eventLoop = eventLoop
    }

    func keep(for timestamps: TimestampSource) {
        renewals = eventLoop.scheduleRepeatedAsyncTask(initialDelay: .zero, delay: ProcessNumberClaim.renewal) {
            [claim, start, eventLoop] _ in
            claim.renew(on: eventLoop).map {
                timestamps.use(tieBreak: TimestampSource.tieBreak(node: $0, isOfWorkers: false, start: start))
            }
        }
    }

    func stop() {
        let ended = eventLoop.makePromise(of: Void.self)
        if let renewals { renewals.cancel(promise: ended) } else { ended.succeed() }
        storage.close()
        try? ended.futureResult.wait()
    }
}
