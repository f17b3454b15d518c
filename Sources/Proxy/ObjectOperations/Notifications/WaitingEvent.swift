import S3Protocol
import StorageWire

/// An event that lies beside the objects of its bucket until its target has heard of it.
///
///     ␀␀e photos ␀ 18446744073709551615        the target, and when it happened
struct WaitingEvent {
    /// The name of its target.
    var target: [UInt8]
    var time: Timestamp
    /// What the target gets: a JSON document.
    var record: [UInt8]

    /// What the names of all begin with.
    static let names: [UInt8] = [0, 0, UInt8(ascii: "e")]
    private static let item = Array("s3-event".utf8)
    private static let digits = 20

    private var name: [UInt8] { Self.name(for: target, at: time) }

    static func name(for target: [UInt8], at time: Timestamp) -> [UInt8] {
        let number = Array(String(time.rawValue).utf8)
        return names(for: target) + Array(repeating: UInt8(ascii: "0"), count: digits - number.count) + number
    }

    private static func names(for target: [UInt8]) -> [UInt8] { names + target + [0] }

    /// Above the names of all events for a target.
    static func end(of target: [UInt8]) -> [UInt8] { names + target + [1] }

    /// Target and time in the name of an event.
    static func decode(_ name: [UInt8]) -> (target: [UInt8], time: Timestamp)? {
        let end = name.count - digits - 1
        guard name.starts(with: names), end > names.count, name[end] == 0, let number = name.suffix(digits).decimal
        else { return nil }
        return (Array(name[names.count..<end]), Timestamp(rawValue: number))
    }

    /// - Parameter object: any of the bucket.
    func write(_ loop: ProxyLoop, beside object: ObjectTarget, then: @escaping (StorageFailure?) -> Void) {
        let metadata = ObjectMetadata(
            contentType: Array("application/json".utf8), items: [MetadataItem(name: Self.item, value: record)])
        EmptyObject.write(loop, object.beside(name), metadata, then: then)
    }

    /// - Parameters:
    ///   - place: of the event itself.
    ///   - then: `nil` when it is gone, or can't be read.
    static func read(
        _ loop: ProxyLoop, _ place: ObjectTarget, then: @escaping (Result<[UInt8]?, StorageFailure>) -> Void
    ) {
        ObjectRemoval.find(loop, place) { found in
            switch found {
            case .unavailable(let failure): then(.failure(failure))
            case .missing: then(.success(nil))
            case .found(_, let object): then(.success(object.item(item)))
            }
        }
    }

    func remove(_ loop: ProxyLoop, beside object: ObjectTarget, then: @escaping (StorageFailure?) -> Void) {
        Self.remove(loop, object.beside(name), then: then)
    }

    static func remove(_ loop: ProxyLoop, _ place: ObjectTarget, then: @escaping (StorageFailure?) -> Void) {
        ObjectChanges.delete(loop, place) { outcome in
            if case .unavailable(let failure) = outcome { then(failure) } else { then(nil) }
        }
    }
}

extension WaitingEvent {
    /// The store's own container for the events that have outlived their buckets.
    private static let container = "events"
    private static let pageSize = 1_000

    /// Moves the undelivered events out of a bucket that is about to be deleted. `NotificationWorker` finds them as in
    /// any other container. Pending copies to other buckets stay, because they end with their source.
    static func moveOut(of bucket: TableTarget, _ loop: ProxyLoop) async throws(StorageFailure) {
        var next: [UInt8]? = []
        while let marker = next {
            let query = ListTable(table: bucket.address(0), limit: pageSize, marker: marker, prefix: names)
            let page = try await loop.executor.wait { TablePage.read(loop, bucket, query, completion: $0) }.get()
            next = page.next
            let events = page.rows.compactMap { decode($0.name) }.filter { $0.target != ReplicaCopy.target }
            guard !events.isEmpty, let head = page.state.head else { continue }
            guard let source = ContainerFacts(of: bucket.hash, head: head).target(names, in: loop.cluster) else {
                throw .unknownPolicy
            }
            let objects = OwnObjects(loop, container: container, policy: 0)
            let destination = try await loop.executor.wait { objects.find(container, then: $0) }.get()
            try await loop.executor.wait { then in
                loop.runAll(events.count, { move(events[$0], from: source, to: destination, loop, then: $1) }, then: then)
            }.get()
        }
    }

    private static func move(
        _ event: (target: [UInt8], time: Timestamp), from source: ObjectTarget, to destination: ObjectTarget,
        _ loop: ProxyLoop, then: @escaping (StorageFailure?) -> Void
    ) {
        let place = source.beside(name(for: event.target, at: event.time)).forDeletion
        read(loop, place) { result in
            switch result {
            case .failure(let failure): then(failure)
            case .success(nil): then(nil)
            case .success(let record?):
                let moved = WaitingEvent(target: event.target, time: event.time, record: record)
                moved.write(loop, beside: destination.forDeletion) { failure in
                    if let failure { then(failure) } else { remove(loop, place, then: then) }
                }
            }
        }
    }
}
