package import Logging
package import NIOCore
import NIOPosix
import Synchronization

/// Serves one block device on a Unix socket with the NBD protocol.
///
/// It offers the fixed newstyle handshake, structured replies, flush, FUA, trim, write-zeroes, block status and
/// multiple connections. It has no TLS: the socket's permissions decide who may connect.
package final class NBDServer: Sendable {
    private let listener: any Channel
    private let clients: Clients

    /// The open connections.
    private final class Clients: Sendable {
        let channels = Mutex<[ObjectIdentifier: any Channel]>([:])

        func admit(_ channel: any Channel) -> Bool {
            let id = ObjectIdentifier(channel)
            let isAdmitted = channels.withLock { channels in
                guard channels.count < NBDLimits.connections else { return false }
                channels[id] = channel
                return true
            }
            channel.closeFuture.whenComplete { [self] _ in channels.withLock { $0[id] = nil } }
            return isAdmitted
        }
    }

    /// Starts to listen. Blocks, so it must not be called on the event loop.
    ///
    /// - Parameters:
    ///   - name: of the export. Clients may also ask for the empty name.
    ///   - path: where no file exists yet.
    package init(
        device: any BlockDevice, name: String, path: String, gate: RequestGate? = nil, eventLoop: any EventLoop,
        logger: Logger
    ) throws {
        let clients = Clients()
        self.clients = clients
        listener = try ServerBootstrap(group: eventLoop)
            .childChannelOption(
                .recvAllocator, value: AdaptiveRecvByteBufferAllocator(minimum: 8192, initial: 65_536, maximum: 1 << 18)
            )
            .childChannelOption(.writeBufferWaterMark, value: .init(low: 2 << 20, high: 4 << 20))
            .childChannelOption(.socketOption(.so_sndbuf), value: 2 << 20)
            .childChannelInitializer { channel in
                guard clients.admit(channel) else {
                    logger.warning("Refusing an NBD connection: too many are open")
                    return channel.eventLoop.makeFailedFuture(ProtocolViolation("too many connections"))
                }
                return channel.pipeline.addHandler(
                    NBDConnection(device: device, name: name, gate: gate, eventLoop: channel.eventLoop, logger: logger))
            }
            .bind(unixDomainSocketPath: path).wait()
    }

    /// Removes the socket and closes all connections. No request is acknowledged after this returns.
    package func close() {
        try? listener.close().wait()
        for channel in clients.channels.withLock({ Array($0.values) }) { try? channel.close().wait() }
    }
}
