import Ring
import StorageWire

/// The events that are stored in one bucket until their targets have accepted them.
struct EventQueue {
    private let loop: ProxyLoop
    private let place: ObjectTarget

    /// The store's own container for the events that have outlived their buckets.
    private static let container = "events"
    private static let pageSize = 1_000
    private static let moveWidth = 16

    /// - Parameter place: any object of the bucket.
    init(_ loop: ProxyLoop, beside place: ObjectTarget) {
        self.loop = loop
        self.place = place
    }

    func add(_ event: WaitingEvent) async throws(OperationError) {
        try await loop.records.putEmpty(at: place.beside(event.name), event.metadata)
    }

    /// The record of an event; `nil` if the event is gone or cannot be read.
    func record(named name: [UInt8]) async throws(OperationError) -> [UInt8]? {
        try await loop.records.find(place.beside(name))?.head.item(WaitingEvent.item)
    }

    func remove(named name: [UInt8]) async throws(OperationError) {
        try await loop.records.delete(place.beside(name))
    }

    /// Moves the undelivered events out of a bucket that is about to be deleted. `NotificationWorker` finds them as in
    /// any other container. Pending copies to other buckets stay, because they end with their source.
    static func moveOut(of bucket: TableTarget, _ loop: ProxyLoop) async throws(OperationError) {
        var next: [UInt8]? = []
        while let marker = next {
            let query = ListTable(table: bucket.address(0), limit: pageSize, marker: marker, prefix: WaitingEvent.names)
            let page = try await loop.replicas.page(bucket, query)
            next = page.next
            let events = page.rows.compactMap { WaitingEvent.decode($0.name) }.filter {
                $0.target != ReplicaOrder.target
            }
            guard !events.isEmpty, let head = page.state.head else { continue }
            let facts = ContainerFacts(of: bucket.hash, head: head)
            guard let old = facts.target(WaitingEvent.names, in: loop.cluster) else {
                throw OperationError(StorageFailure.unknownPolicy)
            }
            let new = try await OwnObjects(loop, container: container, policy: 0).find(container)
            let source = EventQueue(loop, beside: old.forDeletion)
            let destination = EventQueue(loop, beside: new.forDeletion)
            try await loop.executor.forEach(events.count, width: moveWidth) { index async throws(OperationError) in
                let (target, time) = events[index]
                let name = WaitingEvent.name(for: target, at: time)
                guard let record = try await source.record(named: name) else { return }
                try await destination.add(WaitingEvent(target: target, time: time, record: record))
                try await source.remove(named: name)
            }
        }
    }
}
