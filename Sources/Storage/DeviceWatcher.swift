internal import DeviceLog
internal import Logging
internal import NIOCore
internal import StorageWire
internal import Synchronization

/// Samples the health of a node's devices, reports the sick ones to proxies, and has those refuse requests that
/// can serve none.
final class DeviceWatcher: Sendable {
    private static let interval = TimeAmount.milliseconds(Int64(1000 / DeviceHealth.samplesPerSecond))

    private let handler: NodeHandler
    private let logger: Logger
    private let task = Mutex<RepeatedTask?>(nil)

    init(_ handler: NodeHandler, logger: Logger) {
        self.handler = handler
        self.logger = logger
    }

    func start(on eventLoop: any EventLoop) {
        let started = eventLoop.scheduleRepeatedTask(initialDelay: Self.interval, delay: Self.interval) { [self] _ in
            sample()
        }
        task.withLock { $0 = started }
    }

    func stop() { task.withLock { $0.take() }?.cancel() }

    private func sample() {
        let devices = handler.served
        let healths = devices.map { $0.log.observe() }
        let sick = Set(devices.indices.filter { healths[$0].condition != .healthy }.map { devices[$0].id })
        for (index, isAvoided) in DeviceHealth.avoided(among: healths).enumerated() {
            let (id, name, log) = devices[index]
            var metadata: Logger.Metadata { ["device": "\(name)", "condition": "\(healths[index].condition)"] }
            switch (handler.slowDevices?.contains(id) == true, sick.contains(id)) {
            case (false, true): logger.warning("A device is sick; requests prefer other devices", metadata: metadata)
            case (true, false): logger.notice("A device has recovered", metadata: metadata)
            case (false, false), (true, true): break
            }
            guard log.avoid(isAvoided) else { continue }
            if isAvoided {
                logger.error("A device is sick and gets no requests until it recovers", metadata: metadata)
            } else {
                logger.notice("A device gets requests again", metadata: metadata)
            }
        }
        handler.slowDevices?.replace(with: sick)
    }
}
