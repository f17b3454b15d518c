import ClusterMap
package import Access
import Daemon
package import Membership
package import NIOCore
import NIOPosix
package import RemoteCalls
package import StorageWire
import Synchronization

/// Carries `NodeCall`s between this node and the others, over the store's links.
package final class NodeCalls: Sendable {
    /// What the node serves as long as it runs.
    package let own = CallTable()
    private let services = Mutex<CallTable?>(nil)
    private let map: MapService
    private let envelope: CallEnvelope
    /// The services have their own, so that calls that wait for their database do not hold up the store's.
    private let (ownWorkers, serviceWorkers) = (CallWorkers(), CallWorkers())

    /// Which of some addresses the node's machine has.
    package static let ownAddresses = NodeCall<[String], [String]>("node.addresses", timeout: .milliseconds(1500))

    package init(map: MapService, clusterKey: Access.ClusterKey) {
        self.map = map
        envelope = CallEnvelope(clusterKey: clusterKey)
        own.serve(Self.ownAddresses) { $0.filter(MachineAddresses.has) }
    }

    /// Sets what the OpenStack services serve while they are open.
    package func use(services table: CallTable?) { services.withLock { $0 = table } }

    /// On the event loop.
    package func handle(_ sealed: ByteBuffer, _ call: ServerCall) {
        guard let request: CallRequest = envelope.open(Array(sealed.readableBytesView)) else {
            return call.reply(.failed(StorageFailure(.refused, "the call was not made by this cluster")))
        }
        let respond: CallTable.Respond = { [envelope] response in
            let reply = (try? envelope.seal(response)).map { StorageReply.nodeCall(ByteBuffer(bytes: $0)) }
            call.eventLoop.execute { call.reply(reply ?? .failed(StorageFailure(.refused))) }
        }
        let table = own.mayBlock(request) != nil ? own : services.withLock { $0 } ?? own
        guard table.mayBlock(request) == true else { return table.receive(request, respond: respond) }
        let isQueued = (table === own ? ownWorkers : serviceWorkers).submit { table.receive(request, respond: respond) }
        if !isQueued { respond(CallResponse(outage: "the node is busy")) }
    }

    /// `then` runs on an event loop, and gets `nil` if the node does not respond.
    package func send(
        _ request: CallRequest, to node: String, timeout: Duration, then: @escaping @Sendable (CallResponse?) -> Void
    ) {
        guard let peer = map.peers[node], let sealed = try? envelope.seal(request) else { return then(nil) }
        map.ask(peer.remote, .nodeCall(ByteBuffer(bytes: sealed)), on: map.eventLoop, timeout: TimeAmount(timeout)) {
            [envelope] reply in
            guard case .nodeCall(let sealed) = reply else { return then(nil) }
            then(envelope.open(Array(sealed.readableBytesView)))
        }
    }

    /// The same for a call of the services whose handler does not block. The node may be this one, without a timeout.
    package func send(
        _ request: CallRequest, toAny node: String, timeout: Duration, then: @escaping @Sendable (CallResponse?) -> Void
    ) {
        guard node == map.nodeID else { return send(request, to: node, timeout: timeout, then: then) }
        (services.withLock { $0 } ?? own).receive(request, respond: then)
    }

    /// Blocks. The node may be this one.
    package func ask<Request, Response>(_ node: String, _ call: NodeCall<Request, Response>, _ request: Request) throws
        -> Response
    {
        try call.read(response(of: node, to: call.message(request), timeout: call.timeout))
    }

    /// Blocks.
    package func response(of node: String, to request: CallRequest, timeout: Duration) -> CallResponse {
        guard node != map.nodeID else { return own.response(to: request) }
        let response = map.eventLoop.makePromise(of: CallResponse?.self)
        send(request, to: node, timeout: timeout) { response.succeed($0) }
        return (try? response.futureResult.wait())
            ?? CallResponse(outage: "\(map.map?.node(node)?.name ?? node) does not respond")
    }

    package func close() {
        serviceWorkers.close()
        ownWorkers.close()
    }
}

/// Threads for calls whose handlers block.
private final class CallWorkers: Sendable {
    private static let (threads, maxWaiting) = (12, 1024)

    /// Started by the first call that needs them.
    private let workers = Mutex<WorkerPool?>(nil)
    private let waiting = Atomic(0)

    /// Returns false if too many calls are waiting.
    func submit(_ work: @escaping @Sendable () -> Void) -> Bool {
        guard waiting.add(1, ordering: .relaxed).newValue <= Self.maxWaiting, let pool = try? pool() else {
            waiting.subtract(1, ordering: .relaxed)
            return false
        }
        pool.submit { [self] _ in
            waiting.subtract(1, ordering: .relaxed)
            work()
        }
        return true
    }

    func close() { workers.withLock { $0 }?.close() }

    private func pool() throws -> WorkerPool {
        try workers.withLock { workers in
            if let workers { return workers }
            let pool = WorkerPool(named: "call", threads: Self.threads)
            try pool.start()
            workers = pool
            return pool
        }
    }
}
