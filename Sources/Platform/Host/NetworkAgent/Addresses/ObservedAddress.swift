import Addressing

/// The IPv4 address that a guest uses, judging by its ARP packets and the DHCP responses to it. It does no I/O.
struct ObservedAddress {
    /// For so long after a sign of one address, ARP from another is ignored, because a guest can have several.
    private static let holdSeconds: Int64 = 300
    private static let unusable = ["0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3"]
        .compactMap { IPPrefix($0) }

    let mac: MACAddress
    private(set) var address: IPAddress?
    private var seenAt: Int64 = 0

    init(of mac: MACAddress) { self.mac = mac }

    /// Takes an Ethernet frame from or to the guest. `now` is in seconds.
    mutating func receive(_ frame: [UInt8], now: Int64) {
        let isHeld = address != nil && abs(now - seenAt) < Self.holdSeconds
        let claimed = arpSender(in: frame).flatMap { $0 == address || !isHeld ? $0 : nil }
        guard let found = lease(in: frame) ?? claimed else { return }
        address = found
        seenAt = now
    }

    /// RFC 826.
    private func arpSender(in frame: [UInt8]) -> IPAddress? {
        guard frame.count >= 42, frame[12...].starts(with: [8, 6, 0, 1, 8, 0, 6, 4]),
            frame[22...].starts(with: mac.bytes)
        else { return nil }
        return Self.usable(frame[28..<32])
    }

    /// The address in a DHCPACK (RFC 2131), in a packet without IP options.
    private func lease(in frame: [UInt8]) -> IPAddress? {
        let (pad, messageType, end, acknowledgement): (UInt8, UInt8, UInt8, UInt8) = (0, 53, 255, 5)
        let message = Array(frame.dropFirst(42))
        guard message.count > 240, frame[12...].starts(with: [8, 0, 0x45]), frame[34...].starts(with: [0, 67, 0, 68]),
            message[28...].starts(with: mac.bytes)
        else { return nil }
        var option = 240
        while option + 2 < message.count, message[option] != end {
            if message[option] == messageType {
                return message[option + 2] == acknowledgement ? Self.usable(message[16..<20]) : nil
            }
            option += message[option] == pad ? 1 : 2 + Int(message[option + 1])
        }
        return nil
    }

    private static func usable(_ bytes: ArraySlice<UInt8>) -> IPAddress? {
        let address = IPAddress(version: 4, value: bytes.reduce(0) { $0 << 8 | UInt128($1) })
        return unusable.contains { $0.contains(address) } ? nil : address
    }
}
