import NIOCore
import Ring
import StorageWire

/// A layout that is safe to use: while it is copying, its sources are fenced on a majority of their replicas.
final class ShardRoute {
    let layout: ShardLayout
    /// Of the stripes of each segment.
    private let hashes: [[PathHash]]
    let tableCount: Int

    init(_ layout: ShardLayout, of container: TableTarget, by hasher: PathHasher) {
        self.layout = layout.compacted
        hashes = self.layout.segments.map { segment in
            segment.tables.map { hasher.hash(account: container.account, container: container.container, table: $0) }
        }
        tableCount = hashes.reduce(0) { $0 + $1.count }
    }

    /// The table that takes the rows of a name.
    func table(of name: [UInt8]) -> PathHash {
        let index = layout.index(of: name)
        return hashes[index][layout.segments[index].stripe(of: name)]
    }

    /// The table that leads the range of a name; see `ShardState.leadsRange`.
    func leadingTable(of name: [UInt8]) -> PathHash { hashes[layout.index(of: name)][0] }
}

/// The routes that an event loop has used. One that is out of date leads to a fenced table, so none has to expire.
final class ShardRoutes {
    typealias Completion = (Result<ShardRoute, StorageFailure>) -> Void

    private var routes: [PathHash: ShardRoute] = [:]
    private var tableCount = 0
    private var waiting: [PathHash: [Completion]] = [:]

    private static let maxTables = 50_000

    var isEmpty: Bool { routes.isEmpty }

    subscript(container: PathHash) -> ShardRoute? { routes.isEmpty ? nil : routes[container] }

    func find(_ loop: ReplicaLoop, _ container: TableTarget, then: @escaping Completion) {
        if let route = routes[container.hash] { then(.success(route)) } else { refresh(loop, container, then: then) }
    }

    /// Starts a refresh if there is a newer layout than the cached one.
    func expect(_ version: UInt64, _ loop: ReplicaLoop, account: [UInt8], container: [UInt8], hash: PathHash) {
        // More than one change has passed, perhaps a repair. A shard that was lost has no fence to stop this route.
        if let known = self[hash], known.layout.version + 2 < version { forget(hash) }
        guard self[hash]?.layout.version ?? 0 < version, waiting[hash] == nil else { return }
        refresh(loop, TableTarget(cluster: loop.cluster, account: account, container: container)) { _ in }
    }

    func forget(_ container: PathHash) {
        guard !routes.isEmpty, let route = routes.removeValue(forKey: container) else { return }
        tableCount -= route.tableCount
    }

    /// Reads the layout of a container that has one. It may be one that was current a moment before the call.
    func refresh(_ loop: ReplicaLoop, _ container: TableTarget, then: @escaping Completion) {
        waiting[container.hash, default: []].append(then)
        guard waiting[container.hash]?.count == 1 else { return }
        func finish(_ result: Result<ShardRoute, StorageFailure>) {
            for completion in waiting.removeValue(forKey: container.hash) ?? [] { completion(result) }
        }
        let directory = ShardDirectory(loop, container)
        directory.read { [self] result in
            switch result {
            case .failure(let failure): finish(.failure(failure))
            case .success(let layout):
                if let known = routes[container.hash], known.layout.version >= layout.version {
                    return finish(.success(known))
                }
                // A fence has led here, and a layout is published before its fences.
                guard layout.version > 0 else { return finish(.failure(LostListing.failure)) }
                directory.fence(layout) { [self] result in
                    finish(result.map { keep(ShardRoute(layout, of: container, by: loop.cluster.hasher), container) })
                }
            }
        }
    }

    private func keep(_ route: ShardRoute, _ container: TableTarget) -> ShardRoute {
        tableCount += route.tableCount - (routes[container.hash]?.tableCount ?? 0)
        if tableCount > Self.maxTables { (routes, tableCount) = ([:], route.tableCount) }
        routes[container.hash] = route
        return route
    }
}

extension StorageFailure {
    /// A table has been replaced, so the layout has to be read again.
    static let fenced = StorageFailure(.busy, "the container's shards keep changing")
}

extension ReplicaLoop {
    /// Runs some requests, 16 at a time, and reports the first failure.
    func runAll(
        _ count: Int, _ request: @escaping (Int, @escaping (StorageFailure?) -> Void) -> Void,
        then: @escaping (Result<Void, StorageFailure>) -> Void
    ) {
        var first: StorageFailure?
        BoundedTasks.run(count, width: 16, on: eventLoop) { [eventLoop] index in
            guard first == nil else { return eventLoop.makeSucceededVoidFuture() }
            let done = eventLoop.makePromise(of: Void.self)
            request(index) { failure in
                first = first ?? failure
                done.succeed()
            }
            return done.futureResult
        }.assumeIsolated().whenComplete { _ in then(first.map { .failure($0) } ?? .success(())) }
    }

    /// Sends a request to all devices, and ends when a majority has given a reply that counts, or cannot any more.
    ///
    /// - Parameter check: returns why a reply does not count. It hears all replies up to the end.
    func askMajority(
        of devices: [UInt16], timeout: TimeAmount, _ request: (UInt16) -> StorageRequest,
        check: @escaping (StorageReply) -> StorageFailure?, then: @escaping (StorageFailure?) -> Void
    ) {
        let majority = Quorum(replicas: devices.count).majority
        var (counted, failed) = (0, 0)
        var pending: FanOut?
        let fanOut = FanOut(self) { reply, _ in
            let failure = check(reply)
            if failure == nil { counted += 1 } else { failed += 1 }
            guard counted == majority || failed > devices.count - majority else { return }
            pending?.detach()
            pending = nil
            then(failure)
        }
        pending = fanOut
        guard !devices.isEmpty else { return then(StorageFailure(.noDevice)) }
        for (index, device) in devices.enumerated() {
            fanOut.ask(request(device), device: device, index: index, timeout: timeout)
        }
    }
}

extension StorageReply {
    /// Of a reply that is not the expected one.
    var asFailure: StorageFailure {
        if case .failed(let failure) = self { failure } else { StorageFailure(.malformed, "unexpected reply") }
    }
}
