import Glibc
import JSON
import Login
import PlatformKit
import ServiceAPI

/// A server's serial console, and its log.
package struct SerialConsole {
    /// Ctrl-], as in telnet and virsh.
    private static let escape: UInt8 = 0x1D
    /// Keeps a reverse proxy from closing an idle connection.
    private static let pingMilliseconds: Int32 = 30_000
    /// After the end of piped input, this much silence ends the command.
    private static let lingerMilliseconds: Int32 = 2000

    private let session: CloudSession
    private let id: ServerID

    package init(of server: String, _ session: CloudSession) throws {
        self.session = session
        id = try session.serverID(server)
    }

    /// What the guest has printed so far.
    package func output() throws -> CommandResult {
        let text: String = try session.submit(.compute, "POST", "/servers/\(id)/action", ConsoleOutputRequest())
            .view(in: "output")
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
        return CommandResult(["id": id.stored, "output": text.stored], lines: lines)
    }

    /// Joins standard input and output to the console, until the user leaves or the guest stops.
    package func attach(log: ProgressLog) throws {
        var request = RemoteConsoleRequest()
        request.kind = "serial"
        request.type = "serial"
        let console = try session.submit(.compute, "POST", "/servers/\(id)/remote-consoles", request)
            .view(RemoteConsoleView.self)
        var socket = try WebSocketClient(url: console.url, caFile: session.caFile)
        if Prompt.isInteractive { log.step("Connected. Press Enter for a prompt, and Ctrl-] to leave.") }
        defer { if Prompt.isInteractive { log.step("") } }
        try TerminalMode.raw.during { try Self.relay(&socket) }
        try? socket.send(.close)
    }

    private static func relay(_ socket: inout WebSocketClient) throws {
        var hasInput = true
        while try printFrames(&socket) {
            var sources = [socket.connection.descriptor, hasInput ? STDIN_FILENO : -1].map {
                pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
            }
            if poll(&sources, 2, hasInput ? pingMilliseconds : lingerMilliseconds) == 0 {
                guard hasInput else { return }
                try socket.send(.ping)
            }
            if sources[0].revents != 0 { try socket.receive() }
            guard sources[1].revents != 0 else { continue }
            var buffer = [UInt8](repeating: 0, count: WebSocketClient.maxSentBytes)
            let count = max(0, read(STDIN_FILENO, &buffer, buffer.count))
            hasInput = count > 0
            var typed = Array(buffer.prefix(count).prefix { $0 != escape })
            // Enter is a carriage return. A getty that has seen a line feed would ignore the next user's Enter.
            if !Prompt.isInteractive { typed.replace([10], with: [13]) }
            if !typed.isEmpty { try socket.send(.binary, typed) }
            if typed.count < count { return }
        }
    }

    /// Returns `false` once the console or standard output is closed.
    private static func printFrames(_ socket: inout WebSocketClient) throws -> Bool {
        while let (opcode, payload) = try socket.nextFrame() {
            switch opcode {
            case .continuation, .text, .binary:
                guard write(STDOUT_FILENO, payload, payload.count) == payload.count else { return false }
            case .ping: try socket.send(.pong, payload)
            case .pong: break
            case .close: return false
            }
        }
        return true
    }
}
