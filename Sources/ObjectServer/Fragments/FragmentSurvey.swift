import ErasureCoding
import NIOCore
import Ring
import StorageWire

/// What the devices hold of one erasure-coded body. No I/O.
struct FragmentSurvey {
    struct Copy {
        var device: UInt16
        var index: Int
        var timestamp: Timestamp
        var head: ByteBuffer
        var length: Int64
    }

    private(set) var copies: [Copy] = []
    /// The newest tombstone. One is written only for a body that nothing can refer to.
    private(set) var deletedAt: Timestamp?

    /// Whether every device has said what it has, so that `copies` are all there are.
    let isComplete: Bool

    init(_ replies: [(device: UInt16, reply: StorageReply)], scheme: ErasureScheme) {
        isComplete = replies.allSatisfy {
            if case .failed(let failure) = $1 { failure.reason == .corrupt } else { true }
        }
        for held in replies.compactMap({ HeldObject($1, on: $0) }) {
            if let object = held.object {
                guard let index = Fragment.index(dataTimestamp: object.dataTimestamp, in: scheme) else { continue }
                copies.append(
                    Copy(
                        device: held.device, index: index, timestamp: object.timestamp, head: object.head,
                        length: object.bodyLength))
            } else if held.timestamp > deletedAt ?? .never {
                deletedAt = held.timestamp
            }
        }
    }

    /// The time of the body's record, if its upload is known to be over.
    var confirmedAt: Timestamp? { copies.map(\.timestamp).filter(Fragment.isConfirmed).max() }

    func copy(on device: UInt16) -> Copy? { copies.first { $0.device == device } }

    /// The copies on other devices from which a fragment can be made: the same fragment, or `needed` different ones.
    func sources(of index: Int, for device: UInt16, needed: Int) -> [Copy]? {
        let others = copies.filter { $0.device != device }
        if let same = others.first(where: { $0.index == index }) { return [same] }
        var seen: Set<Int> = []
        let different = others.filter { seen.insert($0.index).inserted }
        return different.count >= needed ? Array(different.prefix(needed)) : nil
    }
}

/// What the replicas of an object's record say about one of the object's bodies. No I/O.
enum BodyUse: Equatable {
    /// A replica refers to it; this is the newest time at which one got it.
    case referenced(Timestamp)
    /// All replicas have the same other version, of this time, or nothing.
    case unreferenced(Timestamp)
    /// They have not all replied, or they differ.
    case unknown

    /// - Parameter replies: one for each replica, with the body; `nil` where it did not reply.
    init(of id: UInt64, _ replies: [HeldObject?]) {
        let held = replies.compactMap { $0 }
        let referring = held.compactMap(\.object).filter { record in
            // A reference that cannot be read might be this one.
            if SharedBody.isReference(record) {
                return SharedBody(of: record)?.extents.contains { $0.hash.low == id } ?? true
            }
            return FragmentedBody.isReference(record.body) && (FragmentedBody(of: record)?.id ?? id) == id
        }
        if let newest = referring.map(\.dataTimestamp).max() {
            self = .referenced(newest)
        } else if held.count == replies.count, let first = held.first?.order.body,
            // The replies are from different moments. If they differ, a reference may have moved between replicas.
            held.allSatisfy({ $0.order.body == first })
        {
            self = .unreferenced(first)
        } else {
            self = .unknown
        }
    }

    /// Whether no reader can ever be sent to the body again.
    ///
    /// A running upload may write its record again above a newer version, so it has to be confirmed or long over.
    /// If a confirmed body's record is missing without a newer version, it may be on disks that an operator will put back.
    func isGarbage(confirmedAt: Timestamp?, age: TimeAmount, _ settings: FragmentSettings) -> Bool {
        guard case .unreferenced(let current) = self else { return false }
        guard let confirmedAt else { return age >= settings.orphanAge }
        return confirmedAt < current || age >= (confirmedAt == current ? settings.orphanAge : settings.lostRecordAge)
    }
}
