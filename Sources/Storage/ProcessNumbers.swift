package import Daemon
package import Logging
package import NIOCore
package import StorageWire
import Synchronization

/// The numbers that break timestamp ties in a cluster that has ring files and no map.
/// See Documentation/design/consistency.md.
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

/// The proxies' numbers and formats, as one storage process knows them.
package final class ProcessNumberLeases: Sendable {
    private static let duration = TimeAmount.seconds(60)
    private let leases = Mutex<[Int: Lease]>([:])
    private let own: ProcessFormats

    private struct Lease {
        let holder: UInt64
        let renewed: NIODeadline
        var formats: ProcessFormats
    }

    /// - Parameter formats: those that the storage process writes.
    package init(formats: FormatLevel) { own = ProcessFormats(written: formats) }

    /// Handles a claim, an announcement of formats or a request for them. Returns `nil` for any other message.
    package func reply(to message: ByteBuffer, now: NIODeadline) -> StorageReply? {
        if message == ProcessFormats.Report.request { return .nodeCall(report(now: now).encoded) }
        var message = message
        guard let (number, holder) = message.readMultipleIntegers(as: (UInt16, UInt64).self),
            ProcessNumbers.all.contains(Int(number))
        else { return nil }
        if let formats = ProcessFormats(reading: &message) {
            leases.withLock { if $0[Int(number)]?.holder == holder { $0[Int(number)]?.formats = formats } }
            return .nodeCall(ByteBuffer())
        }
        guard let isFixed = message.readInteger(as: UInt8.self), message.readableBytes == 0 else { return nil }
        let isGranted = leases.withLock { leases in
            let last = leases[Int(number)]
            if isFixed == 0, let last, last.holder != holder, last.renewed + Self.duration > now { return false }
            let formats = last.flatMap { $0.holder == holder ? $0.formats : nil } ?? .unannounced
            leases[Int(number)] = Lease(holder: holder, renewed: now, formats: formats)
            return true
        }
        return .nodeCall(ByteBuffer(bytes: [isGranted ? 1 : 0]))
    }

    private func report(now: NIODeadline) -> ProcessFormats.Report {
        let recent = leases.withLock { $0.filter { $1.renewed + .seconds(ProcessFormats.Report.proxySeconds) > now } }
        return ProcessFormats.Report(own: own, proxies: recent.mapValues(\.formats))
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
    private let formats: ProcessFormats
    private let draw: @Sendable () -> Int
    private let logger: Logger
    private let current: Mutex<Int>

    /// - Parameters:
    ///   - fixed: an operator's choice, which displaces a drawn number.
    ///   - holder: random, and new at each start.
    ///   - formats: those that the proxy writes.
    package init(
        fixed: Int?, holder: UInt64, formats: FormatLevel, nodes: [any StorageNode], logger: Logger,
        draw: @escaping @Sendable () -> Int = { .random(in: ProcessNumbers.all) }
    ) {
        self.nodes = nodes
        self.holder = holder
        self.formats = ProcessFormats(written: formats)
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
        var claim = ByteBuffer()
        claim.writeMultipleIntegers(UInt16(number), holder)
        var announcement = claim
        claim.writeInteger(UInt8(isFixed ? 1 : 0))
        formats.write(to: &announcement)
        let replies = nodes.flatMap { node in
            [claim, announcement].map { node.ask(.nodeCall($0), within: Self.timeout, on: eventLoop) }
        }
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
