internal import DeviceLog
internal import Logging
internal import NIOCore
internal import Synchronization

/// Samples the health of a node's devices, and decides which of them are avoided.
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
        for (index, isAvoided) in DeviceHealth.avoided(among: healths).enumerated() {
            let (name, log) = devices[index]
            guard log.avoid(isAvoided) else { continue }
            let metadata: Logger.Metadata = ["device": "\(name)", "condition": "\(healths[index].condition)"]
            if isAvoided {
                logger.error("A device is sick and gets no requests until it recovers", metadata: metadata)
            } else {
                logger.notice("A device gets requests again", metadata: metadata)
            }
        }
    }
}
