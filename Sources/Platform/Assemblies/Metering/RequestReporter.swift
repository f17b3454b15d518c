import Access
import ClusterMap
package import Daemon
package import Logging
import Membership
package import Metering
import NIOCore
package import Node
package import PlatformKit
package import Proxy

/// Brings the counts of a node's S3 and Swift requests to metering, on whichever node that runs.
package final class RequestReporter: Sendable {
    package static let call = NodeCall<RequestBatch, Nothing>("metering.requests", timeout: .seconds(3))

    private let tally: AccountTally
    private let member: MemberContext
    private let clock: WallClock
    private let logger: Logger
    private let backlog: RequestBacklog

    /// After this time, a node that is stopping begins no further call.
    private static let stopSeconds: Int64 = 2

    /// Starts counting as soon as the cluster has a cloud.
    package init(_ tally: AccountTally, member: MemberContext, clock: WallClock, logger: Logger) throws {
        self.tally = tally
        self.member = member
        self.clock = clock
        self.logger = logger
        let sender = "\(member.map.nodeID)/\(try RandomBytes.makeUInt64())"
        backlog = RequestBacklog(in: member.directory, sender: sender, logger: logger)
        let startIfMetered = { @Sendable [weak map = member.map] in
            if map?.map?.nodes.contains(where: { $0.cloudDatabase != nil }) == true { tally.start() }
        }
        member.map.onChange(startIfMetered)
        startIfMetered()
    }

    /// Saving has a task of its own, because a delivery can hang with the database.
    package func chores(everySeconds seconds: UInt64) -> [Chore] {
        [
            Chore("request-counts", everySeconds: seconds) { [self] _ in
                collect()
                try backlog.save()
            },
            Chore("request-reports", everySeconds: seconds) { [self] in try report(goesOn: $0) },
        ]
    }

    /// Call it after the last request and the last chore. What no node takes now waits for the next start.
    package func close() {
        let deadline = clock.seconds + Self.stopSeconds
        try? report { clock.seconds < deadline }
        do { try backlog.save() } catch {
            logger.error("Failed to save the request counts", metadata: ["error": "\(error)"])
        }
    }

    private func collect() {
        guard !backlog.isFull else { return }
        tally.collect { accounts in
            let prefix = "AUTH_".utf8
            let counts = accounts.filter { $0.key.starts(with: prefix) }.map { account, counts in
                let requests = StoreRequests(
                    reads: counts.reads, writes: counts.writes, receivedBytes: counts.receivedBytes,
                    sentBytes: counts.sentBytes)
                return (String(decoding: account.dropFirst(prefix.count), as: UTF8.self), requests)
            }
            backlog.add(counts, hour: Int(clock.seconds / 3600))
        }
    }

    private func report(goesOn: () -> Bool) throws {
        collect()
        try backlog.deliver { try send($0, goesOn: goesOn) }
    }

    /// Returns false if no node can take the batch now. The cloud's own health checks report that.
    private func send(_ batch: RequestBatch, goesOn: () -> Bool) throws -> Bool {
        let message = Self.call.message(batch)
        let others = member.map.map?.cloudNodes(except: member.map.nodeID).map(\.id) ?? []
        for node in [member.map.nodeID] + others where goesOn() {
            let response = member.map.eventLoop.makePromise(of: CallResponse?.self)
            member.calls.send(message, toAny: node, timeout: Self.call.timeout) { response.succeed($0) }
            guard let received = try response.futureResult.wait(), received.outage == nil else { continue }
            _ = try Self.call.read(received)
            return true
        }
        return false
    }
}
