import Daemon
import NIOCore
import NIOPosix
import StorageWire
import Synchronization
import Testing

@testable import Proxy

@Suite(.serialized) struct ContainerSyncTests {
    /// Most rows of a large container have been sent, and devices of the same process answer at once: then one page leads to the next.
    @Test func theStackDoesNotGrowWithTheContainer() async throws {
        let cluster = try await TestCluster()
        let fields = [("X-Container-Sync-To", "http://127.0.0.1:1/v1/a/d"), ("X-Container-Sync-Key", "key")]
        #expect(
            await cluster.create(
                metadata: fields.map { ObjectHead.Header(name: Array($0.0.utf8), value: Array($0.1.utf8)) }
            ).isStored)
        // Versions are not sent.
        try await cluster.addVersions(8_000)
        let container = cluster.container()
        let places = Mutex<[UInt]>([])
        cluster.nodes[Int(container.primaries[0])].fault = .overtaken { request in
            if case .listTable = request {
                var here = 0
                let place = withUnsafeMutablePointer(to: &here) { UInt(bitPattern: $0) }
                places.withLock { $0.append(place) }
            }
            return nil
        }
        let sync = cluster.containerSync(container.primaries[0])
        sync.use(try ProxySettings(["sync.hosts": "127.0.0.1"], proxies: 1))
        sync.start()
        try await sync.runPass().get()
        sync.stop()
        // The first page is read from within the walk, whose frames are large in a debug build.
        let stack = places.withLock { $0 }.dropFirst()
        #expect(stack.count > 30)
        #expect((stack.max() ?? 0) - (stack.min() ?? 0) < 4 << 10)
        #expect(sync.control.status.lastError == "")
        try await cluster.stop()
    }

    /// - Parameter isRemoved: whether the expirer deletes it between the listing and the read.
    @Test(arguments: [false, true])
    func anObjectThatExpiresBeforeItIsSentIsDeletedAtTheDestination(isRemoved: Bool) async throws {
        let cluster = try await TestCluster()
        let other = EmptyStore()
        let server = try await ServerBootstrap(group: cluster.eventLoop)
            .childChannelInitializer { $0.pipeline.addHandler(other) }.bind(host: "127.0.0.1", port: 0).get()
        let port = try #require(server.localAddress?.port)
        let fields = [("X-Container-Sync-To", "http://127.0.0.1:\(port)/v1/a/d"), ("X-Container-Sync-Key", "key")]
        let metadata = fields.map { ObjectHead.Header(name: Array($0.0.utf8), value: Array($0.1.utf8)) }
        #expect(await cluster.create(metadata: metadata).isStored)
        var stored: Timestamp?
        _ = await cluster.commits {
            stored = try? await cluster.run { loop in
                let metadata = ObjectMetadata(contentType: "a/b".bytes, deleteAt: 1)
                return try await loop.records.put(ByteBuffer(bytes: [1]), at: cluster.target("o"), metadata)
            }
        }
        let time = try #require(stored)
        for device in 0..<3 where isRemoved {
            try cluster.store(nil, as: cluster.target("o"), at: time.next, on: device)
        }
        let sync = cluster.containerSync(cluster.container().primaries[0])
        sync.use(try ProxySettings(["sync.hosts": "127.0.0.1"], proxies: 1))
        sync.start()
        try await sync.runPass().get()
        sync.stop()
        #expect(other.requests.withLock { $0 } == ["HEAD /v1/a/d/o", "DELETE /v1/a/d/o"])
        #expect(sync.control.status.lastError == "")
        try await server.close()
        try await cluster.stop()
    }
}

/// Responds with 404 to one request at a time, which must have no body.
private final class EmptyStore: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer

    /// The method and the path of each.
    let requests = Mutex<[String]>([])
    private let received = Mutex("")

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let text = String(buffer: unwrapInboundIn(data))
        let head = received.withLock { received -> String? in
            received += text
            return received.hasSuffix("\r\n\r\n") ? exchange(&received, with: "") : nil
        }
        guard let head else { return }
        requests.withLock { $0.append(head.split(separator: " ").prefix(2).joined(separator: " ")) }
        let response = ByteBuffer(string: "HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n")
        context.writeAndFlush(NIOAny(response), promise: nil)
    }
}

extension TestCluster {
    /// Rows of so many versions of an object.
    fileprivate func addVersions(_ count: Int) async throws {
        let container = container()
        let eventLoop = eventLoop
        for device in container.primaries {
            let node = nodes[Int(device)]
            try await eventLoop.flatSubmit {
                BoundedTasks.run(count, width: 500, on: eventLoop) { number in
                    let time = Timestamp(ticks: UInt64(number + 1))
                    let row = TableRow(
                        name: VersionName.encode([97], VersionID(time)), timestamp: time, deleted: false, policy: 0,
                        bytes: 0, count: 0, value: ObjectRowValue(etag: [], contentType: []).encoded())
                    let put = PutRow(table: container.address(device), row: row)
                    return node.ask(.putRow(put), within: .seconds(10), on: eventLoop).map { _ in }
                }
            }.get()
        }
    }
}
