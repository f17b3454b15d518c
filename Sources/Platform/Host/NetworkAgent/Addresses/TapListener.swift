import Addressing
import Daemon
import Glibc

/// Copies a guest's ARP packets and DHCP responses from its tap device. They wait in the kernel until they are read.
struct TapListener {
    /// `struct sock_filter`: one instruction of classic BPF. Jumps count the instructions to skip.
    private struct Instruction {
        let code: UInt16
        var ifTrue: UInt8 = 0
        var ifFalse: UInt8 = 0
        let operand: UInt32
    }

    /// `struct sock_fprog`
    private struct Program {
        let count: UInt16
        let instructions: UnsafePointer<Instruction>?
    }

    private static let maxFrameBytes = 1514
    private static let maxFramesPerRead = 256

    /// Of the device. A guest gets a new one when it starts.
    let index: UInt32
    private let socket: Descriptor

    init(onDevice index: UInt32, guest mac: MACAddress) throws {
        let type = Int32(SOCK_RAW.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
        let socket = Descriptor(try FileError.check("open", "a packet socket") { Glibc.socket(AF_PACKET, type, 0) })
        try FileError.check("filter", "a packet socket") {
            Self.filter(for: mac).withUnsafeBufferPointer { instructions -> Int32 in
                var program = Program(count: UInt16(instructions.count), instructions: instructions.baseAddress)
                let size = socklen_t(MemoryLayout<Program>.size)
                return setsockopt(socket.number, SOL_SOCKET, SO_ATTACH_FILTER, &program, size)
            }
        }
        // A `sockaddr_ll` with ETH_P_ALL: no other protocol sees outgoing frames, or those that Open vSwitch takes.
        var address: [UInt8] = withUnsafeBytes(of: UInt16(AF_PACKET)) { Array($0) }
        address += [0, 3]
        address += withUnsafeBytes(of: index) { Array($0) }
        address += [UInt8](repeating: 0, count: 12)
        try FileError.check("listen on", "a tap device") {
            address.withUnsafeBytes { bytes in
                bind(socket.number, bytes.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t(bytes.count))
            }
        }
        self.index = index
        self.socket = socket
    }

    /// Those since the last call. Does not block.
    func frames() -> [[UInt8]] {
        var frames: [[UInt8]] = []
        var buffer = [UInt8](repeating: 0, count: Self.maxFrameBytes)
        while frames.count < Self.maxFramesPerRead {
            let count = recv(socket.number, &buffer, Self.maxFrameBytes, 0)
            guard count > 0 else { break }
            frames.append(Array(buffer[..<count]))
        }
        return frames
    }

    /// In tcpdump's words: `(arp and ether[8:4] = END_OF_MAC) or (ip proto udp and ether[34:2] = 67)`.
    private static func filter(for mac: MACAddress) -> [Instruction] {
        let (word, half, byte, equals, keep): (UInt16, UInt16, UInt16, UInt16, UInt16) = (0x20, 0x28, 0x30, 0x15, 6)
        let endOfMAC: UInt32 = mac.bytes.suffix(4).reduce(0) { $0 << 8 | UInt32($1) }
        return [
            Instruction(code: half, operand: 12),
            Instruction(code: equals, ifFalse: 2, operand: 0x0806),
            Instruction(code: word, operand: 8),
            Instruction(code: equals, ifTrue: 5, ifFalse: 6, operand: endOfMAC),
            Instruction(code: equals, ifFalse: 5, operand: 0x0800),
            Instruction(code: byte, operand: 23),
            Instruction(code: equals, ifFalse: 3, operand: 17),
            Instruction(code: half, operand: 34),
            Instruction(code: equals, ifFalse: 1, operand: 67),
            Instruction(code: keep, operand: UInt32(maxFrameBytes)),
            Instruction(code: keep, operand: 0),
        ]
    }
}
