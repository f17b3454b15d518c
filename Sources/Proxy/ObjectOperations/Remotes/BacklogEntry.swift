import S3Protocol
import StorageWire

/// Says that a key has changed and a remote destination may not have followed yet. It is a hidden object in the bucket.
///
///     ␀␀q offsite/photos ␀ 00000029462847362847 cats/tom.jpg
///
/// It does not say what has changed: the worker compares the key's versions with its receipts.
struct BacklogEntry: Equatable {
    var time: Timestamp
    var key: [UInt8]
    /// Whether the receipts are to be checked against the remote first.
    var isRepair = false

    private static let digits = 20
    private static let changeType = Array("application/x-replication-change".utf8)
    private static let repairType = Array("application/x-replication-repair".utf8)
    /// Each attempt has another name, and so most likely other devices.
    private static let maxAttempts = 3

    /// What the names of a destination's entries begin with.
    static func prefix(of destination: RemoteDestination) -> [UInt8] {
        [0, 0, UInt8(ascii: "q")] + Array(destination.description.utf8) + [0]
    }

    func name(in destination: RemoteDestination) -> [UInt8] {
        let number = Array(String(time.rawValue).utf8)
        let padding = [UInt8](repeating: UInt8(ascii: "0"), count: Self.digits - number.count)
        return Self.prefix(of: destination) + padding + number + key
    }

    /// - Parameter object: the key that has changed.
    static func add(
        _ loop: ProxyLoop, for object: ObjectTarget, to destination: RemoteDestination, isRepair: Bool = false,
        attempts: Int = maxAttempts, then: @escaping (StorageFailure?) -> Void
    ) {
        let name = BacklogEntry(time: loop.timestamps.next(), key: object.object).name(in: destination)
        let metadata = ObjectMetadata(contentType: isRepair ? repairType : changeType)
        EmptyObject.write(loop, object.beside(name), metadata) { failure in
            guard failure != nil, attempts > 1 else { return then(failure) }
            add(loop, for: object, to: destination, isRepair: isRepair, attempts: attempts - 1, then: then)
        }
    }
}

extension BacklogEntry {
    init?(_ row: TableRow, in destination: RemoteDestination) {
        let rest = row.name.dropFirst(Self.prefix(of: destination).count)
        guard rest.count > Self.digits, let number = rest.prefix(Self.digits).decimal else { return nil }
        self.init(
            time: Timestamp(rawValue: number), key: Array(rest.dropFirst(Self.digits)),
            isRepair: (try? ObjectRowValue(decoding: row.value))?.contentType == Self.repairType)
    }
}

extension ObjectTarget {
    /// Adds the key to the backlog of each remote destination. Call it after a change and before the response.
    func queueForRemotes(_ loop: ProxyLoop, then: @escaping (StorageFailure?) -> Void) {
        guard replicaOrigin == nil, let destinations = events?.remoteDestinations(of: object), !destinations.isEmpty
        else { return then(nil) }
        var left = destinations.count
        var firstFailure: StorageFailure?
        for destination in destinations {
            BacklogEntry.add(loop, for: self, to: destination) { failure in
                firstFailure = firstFailure ?? failure
                left -= 1
                if left == 0 { then(firstFailure) }
            }
        }
    }
}
