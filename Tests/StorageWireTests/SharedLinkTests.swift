import NIOCore
import NIOPosix
import Testing

@testable import StorageWire

struct SharedLinkTests {
    @Test func manyEventLoopsShareAFewConnections() async throws {
        var limits = WireLimits()
        limits.maximumLinks = 2
        let loopback = try await Loopback(limits: limits, threads: 6)
        for eventLoop in Array(loopback.group.makeIterator()) {
            #expect(await loopback.node.ask(.status, on: eventLoop).failure == nil)
        }
        #expect(loopback.server.connections.all == 2)
        try await loopback.stop()
    }
}
