import Access
import Ring
import S3Protocol
import StorageWire

/// The ranges of keys that the files of one inventory cover. Later splits and merges do not change them. No I/O.
struct InventoryPlan {
    let began: Timestamp
    /// The last key of each piece but the last.
    private let bounds: [[UInt8]]

    /// One piece for each shard that may have keys with the prefix.
    init(began: Timestamp, _ layout: ShardLayout, prefix: [UInt8]) {
        self.began = began
        bounds = layout.segments.indices.compactMap { layout.range(at: $0).objectKeys?.after }.filter {
            !$0.isEmpty && $0.starts(with: prefix)
        }
    }

    /// The stored form has a line with the timestamp, and one for each bound in hexadecimal.
    init?(stored: [UInt8]) {
        let lines = stored.split(separator: UInt8(ascii: "\n"))
        bounds = lines.dropFirst().compactMap { ByteText.bytes(hex: $0) }
        guard let time = lines.first?.decimal, bounds.count == lines.count - 1 else { return nil }
        began = Timestamp(rawValue: time)
    }

    var stored: [UInt8] { ([Array("\(began.rawValue)".utf8)] + bounds.map { ByteText.hex($0) }).flatMap { $0 + [10] } }

    var count: Int { bounds.count + 1 }

    func keys(of piece: Int) -> KeyRange {
        KeyRange(after: piece > 0 ? bounds[piece - 1] : [], through: piece < bounds.count ? bounds[piece] : [])
    }

    /// Each piece begins in exactly one shard of any layout.
    func pieces(beginningIn shard: KeyRange) -> [Int] {
        (0..<count).filter { piece in
            let start = keys(of: piece).after
            return !start.lexicographicallyPrecedes(shard.after) && shard.reaches(beyond: start)
        }
    }

    /// What the names of the receipts begin with. The piece's number, a slash and `File.receipt` follow.
    func receipts(of plan: String) -> String { "\(plan)/\(began.rawValue)/" }
}

extension InventoryTable.File {
    var receipt: String { "\(number)-\(size)-\(String(decoding: ByteText.hex(md5), as: UTF8.self))" }

    init?(receipt: ArraySlice<UInt8>) {
        let parts = receipt.split(separator: UInt8(ascii: "-"))
        guard parts.count == 3, let number = parts[0].decimal, let size = parts[1].decimal,
            let md5 = ByteText.bytes(hex: parts[2])
        else { return nil }
        self.init(number: number, size: Int64(clamping: size), md5: md5)
    }
}
