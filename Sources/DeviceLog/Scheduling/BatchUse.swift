/// Whose writes a batch holds, and so who pays for its time. Compaction pays for its own, since it waits for them.
struct BatchUse {
    /// Writes that clients wait for.
    private(set) var requests = 0
    /// Those among them that end a large upload.
    private var transfers = 0
    private var repairs = 0
    private var repairBytes = 0

    /// Beside a client's write, fewer bytes than this add nothing to the time of the sync.
    private static let freeBytes = 64 << 10

    mutating func add(_ queued: QueuedOperation) {
        guard case .write = queued.operation else { return }
        if queued.isPatient {
            repairs += 1
            repairBytes += queued.size
        } else {
            requests += 1
            if queued.blob != nil { transfers += 1 }
        }
    }

    /// Counts the time that `write` takes.
    func measure<Value>(_ scheduler: DiskScheduler, _ queue: WriteQueue, _ write: () -> Value) -> Value {
        let isRepair = requests == 0 ? repairs > 0 : repairBytes >= Self.freeBytes
        let clients: DiskWork = requests == transfers ? .transfer : .request
        let began = Monotonic.nanoseconds()
        if requests > 0 { scheduler.begin(clients) }
        if isRepair { scheduler.begin(.repair) }
        defer {
            if requests > 0 { scheduler.leave(clients) }
            if isRepair { scheduler.leave(.repair) }
            // On average a request has waited for half of the batch.
            if requests == 0, queue.hasUrgent {
                scheduler.charge(isRepair ? .repair : .compaction, nanoseconds: (Monotonic.nanoseconds() - began) / 2)
            }
        }
        return write()
    }
}
