import Hypervisor
import NIOCore

/// The first frame on a connection to a host's tunnel: a line of words, then a body.
///
/// The response is a frame with the reason for a refusal, or an empty one. After that, `vnc`, `serial`, `channel` and
/// `libvirt` carry the bytes of that socket.
struct TunnelRequest: Sendable {
    enum Verb: String {
        case vnc, serial, channel
        /// The body is a command for the host's agent. Its response follows in a second frame.
        case command
        /// The steps of a live migration, in order.
        case expect, file, libvirt, finish
    }

    let verb: Verb
    let guest: String
    let arguments: [String]
    let body: ByteBuffer

    static let maxBodyBytes = 4 << 20
    static let maxFrameBytes = maxBodyBytes + 1024
    /// The refusal when too many connections are waiting for the socket.
    static let socketBusy = HypervisorError.failed("The guest's socket is busy.")
    private static let version = "1"

    init(_ verb: Verb, _ guest: String, _ arguments: [String] = [], body: ByteBuffer = ByteBuffer()) {
        self.verb = verb
        self.guest = guest
        self.arguments = arguments
        self.body = body
    }

    init?(frame: ByteBuffer) {
        let line = frame.readableBytesView.prefix(1024).prefix { $0 != UInt8(ascii: "\n") }
        let words = String(decoding: line, as: UTF8.self).split(separator: " ").map(String.init)
        var body = frame
        guard words.count >= 3, words[0] == Self.version, let verb = Verb(rawValue: words[1]),
            body.readSlice(length: line.count + 1) != nil
        else { return nil }
        self.init(verb, words[2], Array(words[3...]), body: body)
    }

    var frame: ByteBuffer {
        var frame = ByteBuffer(
            string: ([Self.version, verb.rawValue, guest] + arguments).joined(separator: " ") + "\n")
        frame.writeImmutableBuffer(body)
        return frame
    }
}
