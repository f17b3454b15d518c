/// The batches that an extent map refers to, by small slot numbers, with the bytes of each that are still in use.
struct BatchTable: Sendable {
    struct Batch: Sendable {
        var id: ObjectID
        /// Bytes of data; 0 until the batch is sealed.
        var size = 0
        var liveBytes = 0
        var isSealed = false
    }

    private var slots: [Batch?] = []
    private var freeSlots: [UInt32] = []
    /// Batches that lost their last extent since `takeReleased`.
    private(set) var released: [ObjectID] = []
    private(set) var releasedBytes = 0

    var count: Int { slots.count - freeSlots.count }
    var slotCount: Int { slots.count }

    var all: [(slot: UInt32, batch: Batch)] {
        slots.enumerated().compactMap { slot, batch in batch.map { (UInt32(slot), $0) } }
    }

    func id(of slot: UInt32) -> ObjectID? { slots[Int(slot)]?.id }

    mutating func open(_ id: ObjectID) -> UInt32 {
        guard let slot = freeSlots.popLast() else {
            slots.append(Batch(id: id))
            return UInt32(slots.count - 1)
        }
        slots[Int(slot)] = Batch(id: id)
        return slot
    }

    mutating func seal(_ slot: UInt32, size: Int) {
        slots[Int(slot)]?.size = size
        slots[Int(slot)]?.isSealed = true
        addLiveBytes(0, to: slot)
    }

    /// A sealed batch without live bytes is released, and its slot is reused.
    mutating func addLiveBytes(_ count: Int, to slot: UInt32) {
        slots[Int(slot)]?.liveBytes += count
        guard let batch = slots[Int(slot)], batch.isSealed, batch.liveBytes == 0 else { return }
        released.append(batch.id)
        releasedBytes += batch.size
        slots[Int(slot)] = nil
        freeSlots.append(slot)
    }

    mutating func takeReleased() -> [ObjectID] {
        defer { (released, releasedBytes) = ([], 0) }
        return released
    }
}
