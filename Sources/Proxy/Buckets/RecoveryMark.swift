import JSON
import StorageWire

/// The item of a bucket that `ringfort cloud recover` is filling from its replicas. Clients get 503 meanwhile.
///
/// It has what a repeated command needs of the plan; see `Documentation/formats/cloud-backup.md`.
package struct RecoveryMark: Equatable, Sendable {
    /// How many objects the lost bucket had.
    package var objects: Int64
    /// Later versions are left out. In seconds since 1970.
    package var until: Int64?
    /// The destinations that other buckets had too, as `REMOTE/BUCKET`.
    package var shared: [String] = []
    /// Whether the bucket is to send nothing out of the cloud.
    package var isDrill = false
    /// The SSE-KMS keys that the remaining versions need, with "" for the bucket's default key. If there are any, the
    /// bucket is open to clients and to the recovery alike.
    package var awaitedKeys: [String] = []

    static let item = Array("s3-recovering".utf8)
    /// Takes the place of `item` while there are `awaitedKeys`.
    static let awaitingItem = Array("s3-awaiting-keys".utf8)
    package static let message = "The bucket is being recovered from its replica."
    static let refusal = OperationError(.unavailable, message)

    package init(objects: Int64) { self.objects = objects }

    init?(stored: [UInt8]) { try? self.init(JSONValue(parsing: stored).read(as: JSONObject.self)) }

    private init(_ object: JSONObject) throws {
        objects = try object["objects"]
        until = try object["until"]
        shared = try object["shared", default: []]
        isDrill = try object["drill", default: false]
        awaitedKeys = try object["keys", default: []]
    }

    var stored: [UInt8] {
        JSONValue(fields: [
            "objects": objects, "until": until, "shared": shared, "drill": isDrill, "keys": awaitedKeys,
        ]).encoded
    }
}

extension ContainerFacts {
    /// Whether the state of its recovery lets a client in, or the recovery itself.
    package func isOpen(toRecovery isRecovery: Bool) -> Bool {
        isRecovery ? isBeingRecovered || head.storedItem(RecoveryMark.awaitingItem) != nil : !isBeingRecovered
    }

    /// For a client while the bucket is being recovered, and for the recovery at any other time.
    var recoveryRefusal: OperationError { isBeingRecovered ? RecoveryMark.refusal : OperationError(.forbidden) }
}

extension TableHead {
    var isBeingRecovered: Bool { storedItem(RecoveryMark.item) != nil }
}
