import Daemon
import Glibc
import Hypervisor
import NIOCore
import NIOPosix
import StorageWire
import Synchronization

/// The only port of a compute host: other nodes reach its consoles and, during a live migration, its libvirt here.
///
/// Connections use TLS with the cluster's key. It has its own event loop, so a migration slows no request.
final class TunnelServer: Sendable {
    /// A local socket to join a connection to.
    enum Target: Sendable {
        /// `in` keeps the path valid.
        case path(String, in: SocketDirectory?)
        case connected(Int32)
        /// No socket: these bytes are sent as a frame, and the connection is closed.
        case response(ByteBuffer)
    }

    typealias Handler = @Sendable (TunnelRequest) throws -> Target?

    private let credentials: WireCredentials
    private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    private let workers = WorkerPool(named: "tunnel", threads: 14, backgroundThreads: 3)
    private let boundPort = Atomic(0)
    private let connections = Atomic(0)

    /// If it is taken, any free one is used.
    private static let preferredPort = 16520
    private static let maxConnections = 1024
    private static let requestTimeout = TimeAmount.seconds(60)

    init(credentials: WireCredentials) throws {
        self.credentials = credentials
        try workers.start()
    }

    var loop: any EventLoop { group.next() }
    var port: Int { boundPort.load(ordering: .relaxed) }

    /// `handle` runs on a worker thread.
    func listen(on host: String, handle: @escaping Handler) throws {
        let bootstrap = ServerBootstrap(group: group)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.autoRead, value: false)
            .childChannelOption(.socketOption(.so_keepalive), value: 1)
            .childChannelInitializer { [self] channel in
                channel.eventLoop.makeCompletedFuture { try accept(channel, handle) }
            }
        let listener =
            try (try? bootstrap.bind(host: host, port: Self.preferredPort).wait())
            ?? bootstrap.bind(host: host, port: 0).wait()
        boundPort.store(listener.localAddress?.port ?? 0, ordering: .relaxed)
    }

    /// Cuts all connections.
    func close() {
        workers.close()
        try? group.syncShutdownGracefully()
    }

    private func accept(_ channel: any Channel, _ handle: @escaping Handler) throws {
        channel.closeFuture.whenComplete { [self] _ in connections.subtract(1, ordering: .relaxed) }
        guard connections.add(1, ordering: .relaxed).newValue <= Self.maxConnections else {
            throw HypervisorError.unavailable("The host has too many connections.")
        }
        try channel.pipeline.syncOperations.addHandler(credentials.makeTLSHandler(isServer: true))
        let (link, loop) = (try Link(on: channel), channel.eventLoop)
        let target = link.receiveFrame(within: Self.requestTimeout).flatMap {
            [workers] frame -> EventLoopFuture<Target?> in
            let request = TunnelRequest(frame: frame)
            // Opening a console can wait for libvirt, and must leave threads for migrations.
            let isConsole = request?.verb == .vnc || request?.verb == .serial
            return workers.run(on: loop, inBackground: isConsole) { () -> Target? in
                guard let request else {
                    throw HypervisorError.invalid("The host does not understand the request.")
                }
                return try handle(request)
            }
        }
        target.flatMap { target in Self.connect(to: target, on: loop).map { (target, $0) } }.whenComplete { result in
            var refusal = ""
            if case .failure(let error) = result { refusal = "\(error)" }
            var sent = link.send(frame: ByteBuffer(string: refusal))
            if case .success((_, let local?)) = result { return link.join(local) }
            if case .success((.response(let bytes)?, _)) = result { sent = sent.flatMap { link.send(frame: bytes) } }
            // A peer without the key never takes the response.
            let timer = loop.scheduleTask(in: .seconds(5)) { channel.close(promise: nil) }
            sent.whenComplete { _ in
                timer.cancel()
                channel.close(promise: nil)
            }
        }
    }

    private static func connect(to target: Target?, on loop: any EventLoop) -> EventLoopFuture<Link?> {
        let bootstrap = ClientBootstrap(group: loop).channelOption(.autoRead, value: false)
        let channel: EventLoopFuture<any Channel>
        switch target {
        case nil, .response?: return loop.makeSucceededFuture(nil)
        case .connected(let socket): channel = bootstrap.withConnectedSocket(socket)
        case .path(let path, let directory):
            channel = bootstrap.connect(unixDomainSocketPath: path).always { _ in withExtendedLifetime(directory) {} }
        }
        return channel.flatMapErrorThrowing {
            throw ($0 as? IOError)?.errnoCode == EAGAIN ? TunnelRequest.socketBusy : $0
        }
        .flatMapThrowing { try Link(on: $0) }
    }
}
