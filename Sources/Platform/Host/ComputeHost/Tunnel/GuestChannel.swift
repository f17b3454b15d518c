import Glibc
import Hypervisor
package import JSON
import NIOCore
import NIOPosix
package import StorageWire

/// Exchanges lines of JSON with the agent in a guest on any host. See `Documentation/formats/database-agent.md`.
///
/// QEMU serves one connection at a time, which puts the requests of all nodes in order. Nothing here is logged.
package final class GuestChannel: Sendable {
    /// Of a request, and of all that is read while waiting for its response.
    private static let maxBytes = 256 << 10
    private static let retryMicroseconds: UInt32 = 50_000
    private static let timeout = HypervisorError.unavailable("The guest's agent did not respond in time.")

    private let credentials: WireCredentials
    private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)

    package init(credentials: WireCredentials) { self.credentials = credentials }

    deinit { group.shutdownGracefully { _ in } }

    /// Returns the first line with the request's `id`. Blocks, and throws a `HypervisorError`.
    package func exchange(_ request: JSONValue, with guest: String, at address: String, seconds: Int) throws
        -> JSONValue
    {
        // The empty line ends what an interrupted request has left behind.
        let line = ByteBuffer(bytes: [10] + request.encoded + [10])
        guard line.readableBytes <= Self.maxBytes, let id = request["id"]?.string else {
            throw HypervisorError.invalid("A request to a guest has an id and at most 256 KiB.")
        }
        let host = TunnelClient(address: address, credentials: credentials, loop: group.next())
        let deadline = NIODeadline.now() + .seconds(Int64(seconds))
        while NIODeadline.now() < deadline {
            let attempt = host.loop.flatSubmit { Self.send(line, id: id, to: guest, on: host, until: deadline) }
            if let response = try attempt.wait() { return response }
            usleep(Self.retryMicroseconds)
        }
        throw Self.timeout
    }

    /// `nil` if the socket is busy. Only the first completion of the promise counts.
    private static func send(
        _ line: ByteBuffer, id: String, to guest: String, on host: TunnelClient, until deadline: NIODeadline
    ) -> EventLoopFuture<JSONValue?> {
        let response = host.loop.makePromise(of: JSONValue?.self)
        let timer = host.loop.scheduleTask(deadline: deadline) { response.fail(timeout) }
        response.futureResult.whenComplete { _ in timer.cancel() }
        host.open(TunnelRequest(.channel, guest)).flatMapThrowing { link in
            let channel = link.channel
            response.futureResult.whenComplete { _ in channel.close(promise: nil) }
            try channel.pipeline.syncOperations.addHandler(Reader(id: id, response: response), position: .before(link))
            channel.writeAndFlush(line).cascadeFailure(to: response)
            channel.read()
        }.whenFailure { error in
            if error as? HypervisorError == TunnelRequest.socketBusy { return response.succeed(.none) }
            response.fail(HypervisorError.unavailable("The guest's agent cannot be reached: \(error)"))
        }
        return response.futureResult.flatMapErrorThrowing {
            throw $0 as? HypervisorError ?? HypervisorError.unavailable("The connection to the guest was lost.")
        }
    }

    /// Skips lines that are not the response, such as the responses to requests that have timed out.
    private final class Reader: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let id: String
        private let response: EventLoopPromise<JSONValue?>
        private var line: [UInt8] = []
        private var received = 0

        init(id: String, response: EventLoopPromise<JSONValue?>) { (self.id, self.response) = (id, response) }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let bytes = unwrapInboundIn(data).readableBytesView
            received += bytes.count
            guard received <= GuestChannel.maxBytes else {
                return response.fail(HypervisorError.failed("The guest's agent has sent more than 256 KiB."))
            }
            for byte in bytes {
                guard byte == 10 else {
                    line.append(byte)
                    continue
                }
                if !line.isEmpty, let value = try? JSONValue(parsing: line, depthLimit: 16), value["id"]?.string == id {
                    return response.succeed(.some(value))
                }
                line.removeAll(keepingCapacity: true)
            }
        }

        func channelReadComplete(context: ChannelHandlerContext) { context.read() }
        func handlerRemoved(context: ChannelHandlerContext) { response.fail(ChannelError.eof) }
    }
}
