package import Logging
package import NIOCore
package import StorageWire
import Synchronization

/// The numbers that break timestamp ties in a cluster that has ring files and no map. See decision 28.
///
/// A storage process has a place in the rings. A proxy has none, so it leases a number from the storage processes.
package enum ProcessNumbers {
    package static let all = 0..<1024

    /// The number of a storage process; `nil` if there are more processes than numbers.
    ///
    /// It is the process's lowest device id where that fits, so other processes' ring changes do not affect it.
    ///
    /// - Parameter lowestIDs: the lowest device id of each process, `own` among them.
    package static func number(ofLowestID own: Int, among lowestIDs: Set<Int>) -> Int? {
        guard !all.contains(own) else { return own }
        let rank = lowestIDs.count { !all.contains($0) && $0 < own }
        return all.reversed().filter { !lowestIDs.contains($0) }.dropFirst(rank).first
    }
}

/// The proxies' numbers, as one storage process knows them.
package final class ProcessNumberLeases: Sendable {
    private static let duration = TimeAmount.seconds(60)
    private let leases = Mutex<[Int: (holder: UInt64, end: NIODeadline)]>([:])

    package init() {}

    /// Grants or renews a lease. Returns `nil` if the message is not a claim.
    package func reply(to message: ByteBuffer, now: NIODeadline) -> StorageReply? {
        var message = message
        guard let (number, holder, isFixed) = message.readMultipleIntegers(as: (UInt16, UInt64, UInt8).self),
            message.readableBytes == 0, ProcessNumbers.all.contains(Int(number))
        else { return nil }
        let isGranted = leases.withLock { leases in
            if isFixed == 0, let lease = leases[Int(number)], lease.holder != holder, lease.end > now { return false }
            leases[Int(number)] = (holder, now + Self.duration)
            return true
        }
        return .nodeCall(ByteBuffer(bytes: [isGranted ? 1 : 0]))
    }
}

/// A proxy's number. It draws another whenever a storage process has leased that one to another proxy.
package final class ProcessNumberClaim: Sendable {
    package static let renewal = TimeAmount.seconds(2)
    private static let timeout = TimeAmount.seconds(1)
    /// In one renewal.
    private static let maxDraws = 32

    private let nodes: [any StorageNode]
    private let holder: UInt64
    private let isFixed: Bool
    private let draw: @Sendable () -> Int
    private let logger: Logger
    private let current: Mutex<Int>

    /// - Parameters:
    ///   - fixed: an operator's choice, which displaces a drawn number.
    ///   - holder: random, and new at each start.
    package init(
        fixed: Int?, holder: UInt64, nodes: [any StorageNode], logger: Logger,
        draw: @escaping @Sendable () -> Int = { .random(in: ProcessNumbers.all) }
    ) {
        self.nodes = nodes
        self.holder = holder
        self.draw = draw
        self.logger = logger
        isFixed = fixed != nil
        current = Mutex(fixed ?? draw())
    }

    /// Yields a number that no reachable storage process has refused. Call it on `eventLoop`.
    package func renew(on eventLoop: any EventLoop) -> EventLoopFuture<Int> {
        renew(on: eventLoop, drawsLeft: Self.maxDraws)
    }

    private func renew(on eventLoop: any EventLoop, drawsLeft: Int) -> EventLoopFuture<Int> {
        let number = current.withLock { $0 }
        var message = ByteBuffer()
        message.writeMultipleIntegers(UInt16(number), holder, UInt8(isFixed ? 1 : 0))
        let replies = nodes.map { $0.ask(.nodeCall(message), within: Self.timeout, on: eventLoop) }
        return EventLoopFuture.whenAllSucceed(replies, on: eventLoop).flatMap { [self] replies in
            let isTaken = replies.contains {
                if case .nodeCall(let reply) = $0 { reply.readableBytesView.first == 0 } else { false }
            }
            guard isTaken else { return eventLoop.makeSucceededFuture(number) }
            guard drawsLeft > 0 else {
                logger.error("Found no free process number; writes of the same instant may be lost")
                return eventLoop.makeSucceededFuture(number)
            }
            current.withLock { $0 = draw() }
            return renew(on: eventLoop, drawsLeft: drawsLeft - 1)
        }
    }
}
