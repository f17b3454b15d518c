import StorageWire

/// The item with which both ends of a `BucketTransfer` refuse writes. Its account is the one at the other end.
enum TransferMark: Equatable {
    case leaving([UInt8])
    /// The other bucket has everything, and this one is being deleted.
    case left([UInt8])
    case arriving([UInt8])

    static let item = Array("s3-transfer".utf8)
    static let refusal = OperationError(.conflict, "The bucket is being transferred to another account.")

    init?(of head: TableHead?) {
        let words = (head?.storedItem(Self.item) ?? []).split(separator: 32, maxSplits: 1)
        guard words.count == 2 else { return nil }
        switch String(decoding: words[0], as: UTF8.self) {
        case "left": self = .left(Array(words[1]))
        case "arriving": self = .arriving(Array(words[1]))
        default: self = .leaving(Array(words[1]))
        }
    }

    var otherAccount: [UInt8] {
        switch self {
        case .leaving(let account), .left(let account), .arriving(let account): account
        }
    }

    var header: ObjectHead.Header {
        let value: [UInt8] =
            switch self {
            case .leaving(let account): Array("leaving ".utf8) + account
            case .left(let account): Array("left ".utf8) + account
            case .arriving(let account): Array("arriving ".utf8) + account
            }
        return ObjectHead.Header(name: Self.item, value: value)
    }

    static var removal: ObjectHead.Header { ObjectHead.Header(name: item, value: []) }
}
