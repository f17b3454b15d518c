import ErasureCoding
import NIOCore
import Ring
import StorageWire

/// Remembers which records have taken which bodies to another storage policy, so that the other records of a shared
/// body need not copy it again. Bound to its event loop.
final class MovedBodies {
    /// The same for all records of one body.
    private struct Origin: Hashable {
        let policy: UInt8
        let partition: UInt64
        let origin: UInt64
        let size: Int64

        init(_ body: BodySource) {
            policy = body.policy
            partition = body.extent.hash.high
            origin = body.extent.origin
            size = body.extent.size
        }
    }

    private var holders: [Origin: (name: [UInt8], written: Timestamp)] = [:]
    private var underWay: Set<Origin> = []

    /// About 20 MB. After so many, it forgets them all.
    private static let maxRemembered = 100_000
    private static let pause = TimeAmount.milliseconds(10)

    /// Waits for other moves of these bodies. Returns them as they are in the new policy; `nil` unless all are there.
    func begin(_ bodies: [BodySource], beside target: ObjectTarget, _ loop: ProxyLoop) async -> [BodySource]? {
        let origins = bodies.map(Origin.init)
        while origins.contains(where: underWay.contains) { await loop.sleep(Self.pause) }
        if origins.count == 1 { underWay.insert(origins[0]) }
        var twins: [BodySource] = []
        for origin in origins {
            guard let holder = holders[origin],
                let read = try? await loop.replicas.read(target.beside(holder.name), .body)
            else { return nil }
            defer { read.end() }
            guard read.reply?.dataTimestamp == holder.written,
                (try? await read.openBody(mayReadAgain: false, whileConnected: nil)) == true, let reply = read.reply
            else { return nil }
            twins += read.sources(of: reply)
        }
        return twins
    }

    /// - Parameter time: of the record's new form; `nil` if the move has failed.
    func end(_ bodies: [BodySource], movedTo name: [UInt8], at time: Timestamp?) {
        guard bodies.count == 1 else { return }
        let origin = Origin(bodies[0])
        underWay.remove(origin)
        guard let time else { return }
        if holders.count >= Self.maxRemembered { holders = [:] }
        holders[origin] = (name, time)
    }
}
