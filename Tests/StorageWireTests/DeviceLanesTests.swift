import Daemon
import NIOCore
import NIOEmbedded
import Testing

@testable import StorageWire

struct DeviceLanesTests {
    private final class Device {}

    private let control = WorkerControl(name: "worker", unit: .objects)

    @Test func aPassEndsWithItsSlowestDevice() {
        let loop = EmbeddedEventLoop()
        let lanes = DeviceLanes(of: control, on: loop)
        let slow = loop.makePromise(of: Void.self)
        let devices: [UInt16: Device] = [0: Device(), 1: Device()]
        _ = lanes.run(devices) { id, _ in id == 1 ? slow.futureResult : loop.makeSucceededVoidFuture() }
        loop.advanceTime(by: .minutes(5))
        #expect(control.status.state == .running)
        #expect(control.status.lastPass == nil)
        slow.succeed()
        #expect(control.status.state == .idle)
        #expect(control.status.lastPass != nil)
    }

    @Test func aPassWithoutDevicesEnds() {
        let loop = EmbeddedEventLoop()
        _ = DeviceLanes(of: control, on: loop).run([UInt16: Device]()) { _, _ in loop.makeSucceededVoidFuture() }
        #expect(control.status.state == .idle)
        #expect(control.status.lastPass != nil)
    }
}
