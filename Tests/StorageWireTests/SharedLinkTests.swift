import NIOCore
import NIOPosix
import Testing

@testable import StorageWire

struct SharedLinkTests {
    @Test func manyEventLoopsShareAFewConnections() async throws {
        var limits = WireLimits()
        limits.minimumLinks = 2
        let loopback = try await Loopback(limits: limits, threads: 6)
        for eventLoop in Array(loopback.group.makeIterator()) {
            #expect(await loopback.node.ask(.status, on: eventLoop).failure == nil)
        }
        #expect(loopback.server.connections.all == 2)
        try await loopback.stop()
    }

    @Test(arguments: [(peers: 2, links: 64), (8, 64), (16, 32), (99, 8)])
    func peersShareABudgetOfConnections(peers: Int, links: Int) {
        #expect(min(64, WireLimits().links(amongPeers: peers)) == links)
    }

    @Test(arguments: [(peers: 2, connections: 12), (128, 8)])
    func inASmallClusterEachEventLoopHasAConnection(peers: Int, connections: Int) async throws {
        let loopback = try await Loopback(threads: 12, peers: peers)
        for eventLoop in Array(loopback.group.makeIterator()) {
            #expect(await loopback.node.ask(.status, on: eventLoop).failure == nil)
        }
        #expect(loopback.server.connections.all == connections)
        try await loopback.stop()
    }

    /// A small body comes with the first reply, after which nobody ends the call.
    @Test func aCallThatIsOverByItselfIsFreed() async throws {
        final class Receiver: CallReceiver {
            let freed: AsyncStream<Bool>.Continuation
            var hasReply = false

            init(freed: AsyncStream<Bool>.Continuation) { self.freed = freed }
            deinit { freed.yield(hasReply) }

            func received(_ reply: StorageReply, tag: Int) { hasReply = reply.failure == nil }
        }
        var limits = WireLimits()
        limits.minimumLinks = 1
        let loopback = try await Loopback(limits: limits, threads: 3)
        let (events, freed) = AsyncStream.makeStream(of: Bool.self)
        for eventLoop in Array(loopback.group.makeIterator()) {
            eventLoop.execute { [node = loopback.node] in
                let receiver = Receiver(freed: freed)
                node.call(Fixture.read(100), deadline: .now() + .seconds(60), on: eventLoop, receiver: receiver, tag: 0)
            }
        }
        let timeout = loopback.group.next().scheduleTask(in: .seconds(60)) { freed.finish() }
        #expect(await events.prefix(3).reduce(into: []) { $0.append($1) } == [true, true, true])
        timeout.cancel()
        try await loopback.stop()
    }
}
