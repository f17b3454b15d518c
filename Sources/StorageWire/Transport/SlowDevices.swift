import NIOCore
import Synchronization

/// The devices of one node that pause, crawl or return errors. Proxies prefer other devices, and use these only where
/// a quorum needs them. While there are none, a lookup takes no lock.
package final class SlowDevices: Sendable {
    private let isEmpty = Atomic(true)
    private let devices = Mutex<Set<UInt16>>([])

    package init() {}

    package func contains(_ device: UInt16) -> Bool {
        !isEmpty.load(ordering: .relaxed) && devices.withLock { $0.contains(device) }
    }

    package func replace(with new: Set<UInt16>) {
        devices.withLock { devices in
            devices = new
            isEmpty.store(new.isEmpty, ordering: .relaxed)
        }
    }

    /// Writes the payload of a pong.
    func encode(into buffer: inout ByteBuffer) {
        for device in devices.withLock({ $0.sorted() }) { buffer.writeInteger(device) }
    }

    /// Takes the payload of a pong.
    func replace(decoding payload: ByteBuffer) {
        var payload = payload
        var new: Set<UInt16> = []
        while let device = payload.readInteger(as: UInt16.self) { new.insert(device) }
        replace(with: new)
    }
}
