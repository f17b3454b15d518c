package import Daemon
import DeviceLog
package import Logging
package import NIOCore
import Ring
import StorageWire
import Synchronization

/// Sends the rows that container replicas missed: those kept in the log, and those of writes that a crash caught between object and row.
///
/// Bound to its event loop.
package final class Updater: @unchecked Sendable {
    // Unchecked: everything happens on `eventLoop`.
    private let server: ObjectServer
    private let eventLoop: any EventLoop
    private let logger: Logger
    private let places: RestartRepair.Places
    /// Counts the rows that are sent.
    package let control: WorkerControl
    private var task: RepeatedTask?
    private var restart: EventLoopPromise<Void>?
    private let lanes: DeviceLanes
    /// The devices that have been seen, and whether the writes that their last end cut off are seen to.
    private var repairs: [UInt16: (log: DeviceLog, isDone: Bool)] = [:]
    /// For each device, when the last pass began that has left no row waiting.
    private let settled = Mutex<[UInt16: NIODeadline]>([:])

    private struct Item {
        var log: DeviceLog
        var id: UInt64
        var payload: ByteBuffer
    }

    /// Updates of one device in a pass, and updates that are sent at once.
    private static let batch = 256
    private static let width = 16
    private static let pause = TimeAmount.seconds(5)
    private static let restartPatience = TimeAmount.milliseconds(600)

    package init(
        server: ObjectServer, eventLoop: any EventLoop, logger: Logger,
        rowTarget: @escaping ObjectServer.RowTargets, replicas: @escaping ObjectServer.Replicas
    ) {
        self.server = server
        self.eventLoop = eventLoop
        self.logger = logger
        control = WorkerControl(name: "updater", unit: .objects)
        lanes = DeviceLanes(of: control, on: eventLoop)
        places = RestartRepair.Places(rowTarget: rowTarget, replicas: replicas)
        control.onRequest { [weak self] in eventLoop.execute { [weak self] in self?.sendPending() } }
    }

    /// - Returns: done when the writes that the last end cut off are seen to, or have taken `restartPatience`: who reads before may see a write
    ///   appear afterwards.
    @discardableResult
    package func start() -> EventLoopFuture<Void> {
        let promise = eventLoop.makePromise(of: Void.self)
        eventLoop.execute { [self] in
            restart = promise
            repairNewDevices()
            eventLoop.scheduleTask(in: Self.restartPatience) { [self] in endRestart() }
            task = eventLoop.scheduleRepeatedTask(initialDelay: .seconds(1), delay: Self.pause) { [self] _ in
                sendPending()
            }
        }
        return promise.futureResult
    }

    /// Since when every row that this node's objects had to tell is told; nil while there is no such time. From any thread.
    package var settledSince: NIODeadline? {
        let devices = server.devices.keys
        let times = settled.withLock { settled in devices.compactMap { settled[$0] } }
        return times.count == devices.count ? times.min() : nil
    }

    private func repairNewDevices() {
        let devices = server.devices
        let new = devices.filter { repairs[$0.key]?.log !== $0.value }.sorted { $0.key < $1.key }
        repairs = repairs.filter { devices[$0.key] != nil }
        for (device, log) in new {
            repairs[device] = (log, false)
            settled.withLock { $0[device] = nil }
        }
        for (device, log) in new {
            GivenUpWrite.resume(server, device, log, on: eventLoop)
            RestartRepair(server, device, log, eventLoop, places) { [self] in
                if repairs[device]?.log === log { repairs[device]?.isDone = true }
                if repairs.values.allSatisfy(\.isDone) { endRestart() }
            }.start()
        }
    }

    private func endRestart() {
        restart?.succeed()
        restart = nil
    }

    package func stop() {
        eventLoop.execute { [self] in
            endRestart()
            task?.cancel()
            task = nil
        }
    }

    /// What was not taken waits for the next round; when all was, and there may be more, that begins at once.
    private func sendPending() {
        guard task != nil else { return }
        repairNewDevices()
        _ = lanes.run(server.devices) { device, log in
            let done = eventLoop.makePromise(of: Void.self)
            sendPending(of: device, log, done)
            return done.futureResult
        }
    }

    private func sendPending(of device: UInt16, _ log: DeviceLog, _ done: EventLoopPromise<Void>) {
        let isRepaired = repairs[device]?.log === log && repairs[device]?.isDone == true
        let began = isRepaired && server.rowsWithoutRoom.load(ordering: .acquiring) == 0 ? eventLoop.now : nil
        log.workers.run(on: eventLoop, as: .repair) { try log.pendingUpdates(limit: Self.batch) }.assumeIsolated().whenComplete { [self] result in
            guard let pending = try? result.get() else {
                control.note(unfinished: "the pending listing updates of device \(device) cannot be read")
                return done.succeed()
            }
            let steps = pending.map { Item(log: log, id: $0.id, payload: $0.payload) }.parts(of: Self.width)
            var isEverythingTaken = true
            BoundedTasks.run(
                steps.count, width: 1, on: eventLoop,
                pause: { [self] in control.timeToNextStep() ?? log.scheduler.delay(.repair) }
            ) { [self] index in
                EventLoopFuture.whenAllSucceed(steps[index].map { send($0) }, on: eventLoop).assumeIsolated().map {
                    if $0.contains(false) { isEverythingTaken = false }
                }.nonisolated()
            }.assumeIsolated().whenSuccess { [self] in
                guard isEverythingTaken else {
                    control.note(unfinished: "device \(device) still has listing updates for other devices")
                    return done.succeed()
                }
                guard pending.count < Self.batch else { return sendPending(of: device, log, done) }
                if let began, repairs[device]?.log === log { settled.withLock { $0[device] = began } }
                done.succeed()
            }
        }
    }

    /// The ring may have changed since: the row goes to a replica of today.
    private func retargeted(_ putRow: PutRow) -> PutRow {
        let containers = places.replicas(putRow.table.hash, putRow.row.policy, putRow.table.hash).map(\.container)
        guard !containers.isEmpty, !containers.contains(putRow.table.device) else { return putRow }
        var putRow = putRow
        putRow.table.device = containers[Int(putRow.table.device) % containers.count]
        return putRow
    }

    /// Whether it was taken, or is none.
    private func send(_ item: Item) -> EventLoopFuture<Bool> {
        guard task != nil else { return eventLoop.makeSucceededFuture(false) }
        guard let update = try? PendingUpdate(decoding: item.payload) else {
            logger.error("Dropping an unreadable pending update")
            return note(item)
        }
        return server.send(patiently: retargeted(update.putRow), on: eventLoop).flatMap { [self] isTaken in
            guard isTaken else { return eventLoop.makeSucceededFuture(false) }
            _ = control.step(1)
            return note(item)
        }
    }

    /// That an update waits no more; the next pass would find it again before that is durable. Whether it is.
    private func note(_ item: Item) -> EventLoopFuture<Bool> {
        let promise = eventLoop.makePromise(of: Bool.self)
        server.submit(.pendingDone(id: item.id), to: item.log, on: eventLoop, isPatient: true) { outcome in
            if case .stored = outcome { promise.succeed(true) } else { promise.succeed(false) }
        }
        return promise.futureResult
    }
}

extension ObjectServer {
    /// To the next try on a device without any room.
    private static let roomPause = TimeAmount.seconds(5)

    /// Leaves the row of a write to the updater, and confirms the write.
    ///
    /// It is tried until there is room: the log gives back nothing that has come since a write that is not confirmed, so the device would stay full.
    ///
    /// - Parameters:
    ///   - position: of the write, if it has one.
    ///   - whenTried: hears of the first attempt.
    func keep(
        _ row: PendingUpdate, of position: LogPosition?, in log: DeviceLog, on eventLoop: any EventLoop,
        whenTried: @escaping (WriteOutcome) -> Void = { _ in }
    ) {
        submit(.pending(payload: row.encoded()), to: log, on: eventLoop) { [self] outcome in
            switch outcome {
            case .stored: if let position { log.confirm(position) }
            case .failed(.full), .failed(.busy), .failed(.unresponsive):
                rowsWithoutRoom.add(1, ordering: .releasing)
                eventLoop.assumeIsolated().scheduleTask(in: Self.roomPause) { [self] in
                    keep(row, of: position, in: log, on: eventLoop) { [self] _ in
                        rowsWithoutRoom.subtract(1, ordering: .releasing)
                    }
                }
            default: break
            }
            whenTried(outcome)
        }
    }

    /// Sends a row that no client waits for. Whether its container replica has it now, or something newer; never fails.
    func send(patiently row: PutRow, on eventLoop: any EventLoop) -> EventLoopFuture<Bool> {
        guard let node = nodes.node(ofDevice: row.table.device) else { return eventLoop.makeSucceededFuture(false) }
        var patient = row
        patient.isPatient = true
        return node.ask(.putRow(patient), within: Self.rowTimeout, on: eventLoop).map {
            switch $0 {
            case .stored, .superseded: true
            default: false
            }
        }
    }
}

/// A write whose failure only means that it is tried again at the next round.
final class IgnoredOutcome: WriteCompletion {
    let sink: any CompletionSink

    init(sink: EventLoopSink) { self.sink = sink }

    func completed(_ outcome: WriteOutcome) {}
}
