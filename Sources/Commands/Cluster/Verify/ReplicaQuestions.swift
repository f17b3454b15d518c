import ClusterMap
import Glibc
package import LocalNode
import NIOCore
package import Ring
package import Storage
package import StorageWire

/// Asks all replicas of a name at once, each device at its node.
package final class ReplicaQuestions {
    /// A large body is read at the speed of its disk, and beside the clients.
    private static let patience = TimeAmount.minutes(15)
    private static let busyTries = 200
    private static let busyMicroseconds: UInt32 = 50_000

    package let identity: ClusterIdentity
    private let directory: ClusterDirectory
    private let client: NodeClient
    private var known: (stamps: RingStamps, rings: ClusterRings)?
    private var names: [Int: String]?

    package init(_ directory: ClusterDirectory) throws {
        self.directory = directory
        identity = try directory.open()
        client = try NodeClient(of: directory, identity: identity)
    }

    package func close() { client.close() }

    /// The rings of now: they may change while a long question is under way.
    package func rings() throws -> ClusterRings {
        let stamps = RingStamps(directory)
        if let known, known.stamps == stamps { return known.rings }
        let rings = try ClusterRings(
            directory.ringFiles(), hasher: identity.hasher, policies: try directory.storedPolicies(),
            formats: identity.formats)
        known = (stamps, rings)
        return rings
    }

    /// What a device is called elsewhere: with its node where the cluster has a map, or else with its address.
    func name(of device: RingDevice) -> String {
        if names == nil { names = (try? readNames()) ?? [:] }
        return names?[device.id] ?? "\(device.ip):\(device.port)/\(device.device)"
    }

    private func readNames() throws -> [Int: String] {
        let node = try NodeFile.read(from: directory)
        let map = try ClusterClient(client: client, node: node).map()
        return Dictionary(map.devices.map { ($0.id, "\(map.node($0.node)?.name ?? "")/\($0.name)") }) { $1 }
    }

    /// The storage policy of a container, as the newest of its replicas that answer has it; the first one when none does.
    package func policy(_ account: [UInt8], _ container: [UInt8]) throws -> Int {
        Int(try head(account, container)?.policy ?? 0)
    }

    func head(_ account: [UInt8], _ container: [UInt8]) throws -> TableHead? {
        let hash = identity.hasher.hash(account: account, container: container)
        let (_, replies) = try ask(hash, in: .container) { device in
            .readTable(TableAddress(device: device, kind: .container, hash: hash))
        }
        let heads = replies.compactMap { reply -> TableHead? in
            guard case .table(let table) = reply else { return nil }
            return table.head.flatMap { try? TableHead(decoding: $0) }
        }
        guard var merged = heads.first else { return nil }
        for head in heads.dropFirst() { merged.merge(head) }
        return merged
    }

    /// Which ring places a name.
    package enum Place {
        case account
        case container
        case object(policy: Int)
    }

    package func ring(_ place: Place) throws -> Ring {
        switch place {
        case .account: return try rings().account
        case .container: return try rings().container
        case .object(let policy):
            // A running node writes the files of a new policy a moment after it has begun to use it.
            for _ in 0..<Self.busyTries {
                let rings = try rings()
                if rings.objects.indices.contains(policy) { return rings.objects[policy] }
                usleep(Self.busyMicroseconds)
            }
            throw CommandError("there is no ring for storage policy \(policy): is the node running?")
        }
    }

    /// One reply for each device that has a copy of a name, in their order. When other rings come meanwhile, the devices of those are asked: the
    /// others may have given up what they had.
    func ask(
        _ hash: PathHash, in place: Place, _ request: (_ device: UInt16) -> StorageRequest
    ) throws -> (devices: [RingDevice], replies: [StorageReply]) {
        while true {
            let ring = try ring(place)
            let devices = ring.primaries(of: hash).compactMap { ring.devices[$0] }
            let replies = try ask(devices, request)
            if isCurrent { return (devices, replies) }
        }
    }

    private var isCurrent: Bool { known?.stamps == RingStamps(directory) }

    /// One reply for each device, in their order; who is busy is asked again, as long as the rings stay.
    package func ask(_ devices: [RingDevice], _ request: (_ device: UInt16) -> StorageRequest) throws -> [StorageReply] {
        let pending = devices.map { begin($0, request) }
        return try zip(devices, pending).map { device, future in
            var reply = try future.wait()
            var tries = 0
            while case .failed(let failure) = reply, failure.reason == .busy, tries < Self.busyTries, isCurrent {
                usleep(Self.busyMicroseconds)
                reply = try begin(device, request).wait()
                tries += 1
            }
            return reply
        }
    }

    private func begin(
        _ device: RingDevice, _ request: (_ device: UInt16) -> StorageRequest
    ) -> EventLoopFuture<StorageReply> {
        client.begin(
            request(UInt16(truncatingIfNeeded: device.id)), host: device.ip, port: device.port, timeout: Self.patience)
    }
}

/// Tells whether the ring files of a directory are still the same: each is replaced as a whole.
private struct RingStamps: Equatable {
    private struct Stamp: Equatable {
        var file: UInt
        var seconds: Int
        var nanoseconds: Int
    }

    private let stamps: [Stamp]

    init(_ directory: ClusterDirectory) {
        var stamps: [Stamp] = []
        for name in RingNames.first(ClusterMap.Limit.policies + 2) {
            var status = stat()
            guard stat(directory.file("\(name).ring.gz"), &status) == 0 else { break }
            stamps.append(
                Stamp(file: status.st_ino, seconds: status.st_mtim.tv_sec, nanoseconds: status.st_mtim.tv_nsec))
        }
        self.stamps = stamps
    }
}
