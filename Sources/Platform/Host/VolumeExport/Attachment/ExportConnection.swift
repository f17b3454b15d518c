import Glibc
import JSON
import LocalNode
import NIOCore
import PlatformKit
import StorageWire

/// One request and its response, each a JSON packet on a Unix socket.
///
/// The server greets first, and the client sends nothing before that. So a request never waits in the backlog of a
/// stalled node, to be carried out after the client has turned elsewhere.
final class ExportConnection {
    /// The name of the node's socket in its data directory.
    static let socketName = "exports.sock"
    static let socketType = Int32(SOCK_SEQPACKET.rawValue | SOCK_CLOEXEC.rawValue)

    private static let greeting = Array("ready".utf8)
    private static let maxPacketBytes = 16 << 10
    private static let requestTimeoutSeconds = 5

    private let descriptor: Int32

    /// Takes ownership of a connected socket.
    init(_ descriptor: Int32) { self.descriptor = descriptor }

    /// Connects to the node of a data directory; `nil` if it is not listening.
    static func toNode(of directory: ClusterDirectory, timeoutSeconds: Int) -> ExportConnection? {
        FolderSocket(socketName, in: directory.path).withAddress { address in
            let descriptor = socket(AF_UNIX, socketType, 0)
            guard descriptor >= 0 else { return nil }
            let connection = ExportConnection(descriptor)
            setTimeout(of: descriptor, seconds: timeoutSeconds)
            return address.withSockAddr { connect(descriptor, $0, socklen_t($1)) } == 0 ? connection : nil
        }
    }

    deinit { close(descriptor) }

    /// Returns `nil` if the server never greeted, or has gone. Throws if it may still carry out the request.
    func ask(_ request: ExportRequest, greetingSeconds: Int, responseSeconds: Int) throws -> ExportResponse? {
        guard (try? receive(timeoutSeconds: greetingSeconds)) == Self.greeting, send(request.stored.encoded),
            let packet = try receive(timeoutSeconds: responseSeconds)
        else { return nil }
        return try JSONValue(parsing: packet).read(as: ExportResponse.self)
    }

    /// Serves the connection's request. What `handle` throws becomes the response's failure.
    func serve(_ handle: (ExportRequest) throws -> ExportResponse) {
        guard send(Self.greeting), let packet = try? receive(timeoutSeconds: Self.requestTimeoutSeconds) else { return }
        let response: ExportResponse
        do {
            response = try handle(JSONValue(parsing: packet).read(as: ExportRequest.self))
        } catch {
            response = ExportResponse(failure: (error as? Fault)?.message ?? "\(error)")
        }
        _ = send(response.stored.encoded)
    }

    /// Limits how long each call on a socket blocks.
    static func setTimeout(of descriptor: Int32, seconds: Int) {
        var time = timeval(tv_sec: seconds, tv_usec: 0)
        for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
            setsockopt(descriptor, SOL_SOCKET, option, &time, socklen_t(MemoryLayout<timeval>.size))
        }
    }

    private func send(_ packet: [UInt8]) -> Bool {
        Glibc.send(descriptor, packet, packet.count, Int32(MSG_NOSIGNAL)) == packet.count
    }

    /// Returns `nil` if the peer has gone, and throws at the timeout.
    private func receive(timeoutSeconds: Int) throws -> [UInt8]? {
        Self.setTimeout(of: descriptor, seconds: timeoutSeconds)
        var packet = [UInt8](repeating: 0, count: Self.maxPacketBytes)
        while true {
            let count = recv(descriptor, &packet, packet.count, 0)
            if count > 0 { return Array(packet[..<count]) }
            if count < 0, errno == EINTR { continue }
            guard count < 0, errno == EAGAIN else { return nil }
            throw CommandError("The block storage service did not respond within \(timeoutSeconds) seconds.")
        }
    }
}
