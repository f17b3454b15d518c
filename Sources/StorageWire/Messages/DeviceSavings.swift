internal import NIOCore

/// What compression saves on one device.
package struct DeviceSavings: Equatable, Sendable {
    package var device: UInt16
    /// How many more bytes the device's live objects would take without compression.
    package var bytes: Int64

    package init(device: UInt16, bytes: Int64) {
        self.device = device
        self.bytes = bytes
    }
}

extension [DeviceSavings] {
    private static let maximumDevices = 4096

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(UInt16(clamping: count))
        for savings in self { buffer.writeMultipleIntegers(savings.device, savings.bytes) }
    }

    init(from reader: inout WireReader) throws(WireError) {
        self = []
        for _ in 0..<(try reader.count(limit: Self.maximumDevices, size: 10)) {
            append(DeviceSavings(device: try reader.integer(), bytes: try reader.number()))
        }
    }
}
