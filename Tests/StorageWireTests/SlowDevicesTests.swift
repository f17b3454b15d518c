import NIOCore
import Testing

@testable import StorageWire

struct SlowDevicesTests {
    @Test func aLocalNodeKnowsAtOnce() {
        let handler = EchoHandler()
        let node = LocalNode(handler: handler)
        handler.slowDevices?.replace(with: [7])
        #expect(node.isSlow(7) && !node.isSlow(8))
    }

    @Test func aBusyConnectionLearnsWhichDevicesAreSlow() async throws {
        var limits = WireLimits()
        limits.busyPingInterval = .milliseconds(20)
        limits.pingInterval = .hours(1)
        let loopback = try await Loopback(limits: limits)
        let deadline = ContinuousClock.now + .seconds(30)
        for slow in [[3, 300], [300], []] as [Set<UInt16>] {
            loopback.handler.slowDevices?.replace(with: slow)
            var known: Set<UInt16> { Set([3, 4, 300].filter { loopback.node.isSlow($0) }) }
            while known != slow, ContinuousClock.now < deadline {
                _ = await loopback.node.ask(Fixture.read(1), on: loopback.loop)
            }
            #expect(known == slow)
        }
        try await loopback.stop()
    }
}
