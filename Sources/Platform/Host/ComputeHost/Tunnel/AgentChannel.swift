import Hypervisor
package import JSON
import NIOCore
import NIOPosix
package import StorageWire
import Synchronization

/// Carries commands to the agents of other hosts, through the nodes' own tunnel.
package final class AgentChannel: Sendable {
    private static let timeout = TimeAmount.seconds(10)

    private let credentials: WireCredentials
    private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)

    package init(credentials: WireCredentials) { self.credentials = credentials }

    deinit { group.shutdownGracefully { _ in } }

    /// Returns the agent's response. Blocks.
    package func send(_ command: JSONValue, to address: String) throws -> JSONValue {
        let host = TunnelClient(
            address: address, credentials: credentials, loop: group.next(), responseTimeout: Self.timeout)
        let request = TunnelRequest(.command, "-", body: ByteBuffer(bytes: command.encoded))
        let response = host.loop.flatSubmit {
            host.open(request).flatMap { link in
                link.receiveFrame(within: Self.timeout).always { _ in link.channel.close(promise: nil) }
            }
        }
        return try JSONValue(parsing: Array(response.wait().readableBytesView))
    }
}

extension LibvirtDriver {
    /// Sets who responds to the commands that arrive through the tunnel.
    package func serveCommands(_ respond: @escaping @Sendable (JSONValue) -> JSONValue) {
        state.withLock { $0.commandHandler = respond }
    }

    func respond(toCommand body: ByteBuffer) throws -> ByteBuffer {
        guard let respond = state.withLock({ $0.commandHandler }) else {
            throw HypervisorError.unavailable("The host's agent has not started.")
        }
        let response = respond(try JSONValue(parsing: Array(body.readableBytesView))).encoded
        guard response.count <= TunnelRequest.maxBodyBytes else {
            throw HypervisorError.failed("The agent's response is too large.")
        }
        return ByteBuffer(bytes: response)
    }
}
