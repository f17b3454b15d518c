package import Logging
package import NIOCore

/// A node reached over TCP: one multiplexed connection per event loop, up to `WireLimits.links(amongPeers:)`, made when the first
/// call needs it.
///
/// When the peer is known to be down, calls fail at once with `unreachable`; when a connection breaks, so do all
/// calls on it. Past its deadline a call fails with `deadline`, past `WireLimits.maximumCalls` or `maximumOutput` with `busy`.
package final class RemoteNode: StorageNode {
    private let links: [RemoteLink]
    private let meter: DistanceMeter
    private let slowDevices: SlowDevices
    private let misdirection: Misdirection

    /// - Parameters:
    ///   - host: an address or a name.
    ///   - node: the id that the peer must have. If another node responds there, the peer counts as unreachable.
    ///   - socket: where a peer on this machine may listen too.
    ///   - group: the loops on which calls are made.
    ///   - peers: how many nodes this process has links to, which share its budget of connections.
    package init(
        host: String, port: Int, node: String? = nil, socket: FolderSocket? = nil, group: any EventLoopGroup,
        credentials: WireCredentials, encryption: LinkEncryption = .whenAsked, limits: WireLimits = WireLimits(),
        peers: Int? = nil, logger: Logger
    ) {
        let peer = RemoteLink.Peer(
            host: host, port: port, credentials: credentials, limits: limits, node: node, socket: socket)
        meter = peer.meter
        slowDevices = peer.slowDevices
        misdirection = peer.misdirection
        let loops = Array(group.makeIterator())
        let count = limits.links(amongPeers: peers)
        // Different peers get different loops.
        let first = loops.count > count ? Int.random(in: loops.indices) : 0
        links = (loops[first...] + loops[..<first]).prefix(count).map {
            RemoteLink(peer: peer, encryption: encryption, eventLoop: $0, logger: logger)
        }
    }

    package var distance: NodeDistance { meter.distance }

    package func isSlow(_ device: UInt16) -> Bool { slowDevices.contains(device) }

    /// The id of the node that has responded to the last connection in the peer's place, if any.
    package var otherNode: String? { misdirection.node }

    @discardableResult
    package func call(
        _ request: StorageRequest, deadline: NIODeadline, on eventLoop: any EventLoop, receiver: any CallReceiver,
        tag: Int
    ) -> any StorageCall {
        for link in links where link.eventLoop === eventLoop {
            return link.call(request, deadline: deadline, receiver: receiver, tag: tag)
        }
        // Always the same link, so that a loop's calls stay in order.
        let link = links[Int(UInt(bitPattern: ObjectIdentifier(eventLoop).hashValue) % UInt(links.count))]
        return HandedOverCall(request, deadline: deadline, on: eventLoop, through: link, receiver: receiver, tag: tag)
    }

    /// Goes over to connections of that kind, without a call that fails for it.
    package func use(_ encryption: LinkEncryption) {
        for link in links { link.eventLoop.execute { link.use(encryption) } }
    }

    /// Breaks all connections; calls under way and to come fail. To be called before the loops are shut down.
    package func close() -> EventLoopFuture<Void> {
        let closed = links.map { link in link.eventLoop.submit { link.close() } }
        return EventLoopFuture.andAllComplete(closed, on: links[0].eventLoop)
    }
}
