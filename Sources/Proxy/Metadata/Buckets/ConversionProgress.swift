import NIOCore
package import StorageWire

/// How far the `bucket-conversion` worker has moved a bucket's bodies. A restart goes on from here.
///
/// Format: Documentation/formats/table-head.md.
package struct ConversionProgress: Equatable, Sendable {
    /// Kept records come last, because a write can give one a body that has not moved yet.
    enum Stage: UInt8 { case liveRecords, keptRecords, moved, done }

    var stage = Stage.liveRecords
    /// The last name of the stage that has been looked at.
    var marker: [UInt8] = []
    /// Of the records that have been looked at.
    package internal(set) var bytes: Int64 = 0
    /// Whether some of those could not be moved, so that another scan has to follow.
    var hasSkipped = false
    /// When the first scan ended that had skipped some, in seconds since 1970; 0 if none has.
    var firstRepeat: Int64 = 0
    /// Why it needs an operator; empty if it does not.
    package internal(set) var problem = ""
    /// Of the bucket and the request, so that a new request starts over.
    let digest: UInt64

    static let item = Array("s3-conversion".utf8)
    private static let version: UInt8 = 1

    /// `nil` if no conversion is under way.
    package init?(of head: TableHead) {
        guard let request = head.storedItem(ConversionItems.request) else { return nil }
        var sum = Digest64()
        sum.add(head.account)
        sum.add(head.generation.rawValue)
        sum.add([head.bodyPolicy] + request)
        digest = sum.value
        var reader = WireReader(ByteBuffer(bytes: head.storedItem(Self.item) ?? []))
        guard (try? reader.integer(UInt8.self)) == Self.version, (try? reader.integer(UInt64.self)) == sum.value,
            let stage = (try? reader.integer(UInt8.self)).flatMap(Stage.init(rawValue:)),
            let bytes = try? reader.integer(Int64.self),
            let hasSkipped = try? reader.flag(), let firstRepeat = try? reader.integer(Int64.self),
            let marker = try? reader.shortBytes(),
            let problem = try? reader.shortBytes()
        else { return }
        guard stage != .done else { return nil }
        self.stage = stage
        self.marker = marker
        self.bytes = bytes
        self.hasSkipped = hasSkipped
        self.firstRepeat = firstRepeat
        self.problem = String(decoding: problem, as: UTF8.self)
    }

    /// Whether it only waits for more replicas of the records.
    package var hasMovedAll: Bool { stage == .moved }

    mutating func startOver() {
        stage = .liveRecords
        marker = []
        bytes = 0
        hasSkipped = false
    }

    var header: ObjectHead.Header {
        var buffer = ByteBuffer()
        buffer.writeMultipleIntegers(
            Self.version, digest, stage.rawValue, bytes, UInt8(hasSkipped ? 1 : 0), firstRepeat)
        buffer.writeShortBytes(marker)
        buffer.writeShortBytes(Array(problem.utf8))
        return ObjectHead.Header(name: Self.item, value: Array(buffer.readableBytesView))
    }
}

/// The items of a bucket's head that start a conversion.
enum ConversionItems {
    static let policy = Array("s3-body-policy".utf8)
    static let request = Array("s3-conversion-request".utf8)
    /// They name a policy by its index, which means nothing in another cluster.
    static let all = [policy, request, ConversionProgress.item]

    /// The item that has all records of a bucket looked at again.
    ///
    /// - Parameter nonce: a timestamp that is used for nothing else.
    static func newRequest(_ nonce: Timestamp) -> ObjectHead.Header {
        ObjectHead.Header(name: request, value: Array(String(nonce.rawValue).utf8))
    }
}

extension TableHead {
    /// The storage policy that users know as the bucket's: that of its large bodies. `policy` is that of its records.
    package var bodyPolicy: UInt8 {
        storedItem(ConversionItems.policy)?.decimal.flatMap(UInt8.init(exactly:)) ?? policy
    }
}
