import CloudBackups
import Images
import VolumeBackups

/// The data of images at one target, as a listing shows it. See Documentation/formats/cloud-backup.md.
///
/// An image is there if all its pieces are, so an interrupted copy or deletion needs no record.
struct ImagePieces {
    /// The objects that one cloud has written for one image.
    private struct Holding {
        var pieces: Set<Int> = []
        /// When the cloud found that it has no such image any more, in seconds since 1970.
        var unusedSince: [Int64] = []
        var verifiedAt: [Int64] = []
    }

    let objects: PartObjects
    private let pieceSize: Int64
    /// By the key of the image, and then by the cloud.
    private var holdings: [String: [String: Holding]] = [:]

    private static let unused = "unused-"
    private static let verified = "verified-"

    init(at endpoint: RemoteEndpoint, pieceSize: Int) throws {
        objects = try PartObjects("images", at: endpoint)
        self.pieceSize = Int64(pieceSize)
        for name in try objects.names() {
            let parts = name.split(separator: ".").map { String($0) }
            guard parts.count == 3 else { continue }
            let (cloud, key, last) = (parts[0], parts[1], parts[2])
            if let number = Int(last) {
                holdings[key, default: [:]][cloud, default: Holding()].pieces.insert(number)
            } else if last.hasPrefix(Self.unused), let time = Int64(last.dropFirst(Self.unused.count)) {
                holdings[key, default: [:]][cloud, default: Holding()].unusedSince.append(time)
            } else if last.hasPrefix(Self.verified), let time = Int64(last.dropFirst(Self.verified.count)) {
                holdings[key, default: [:]][cloud, default: Holding()].verifiedAt.append(time)
            }
        }
    }

    /// For each piece of an image, the objects that have it.
    ///
    /// - Parameter clouds: whose objects count, in this order; `nil` for those of all.
    func holders(of identity: String, size: Int64, among clouds: [String]? = nil) -> [[String]] {
        let key = objects.opaqueName(for: identity)
        let known = holdings[key] ?? [:]
        let order = clouds ?? known.keys.sorted()
        return (0..<Int((size + pieceSize - 1) / pieceSize)).map { number in
            order.filter { known[$0]?.pieces.contains(number) == true }.map { "\($0).\(key).\(number)" }
        }
    }

    func has(_ identity: String, size: Int64, among clouds: [String]? = nil) -> Bool {
        !holders(of: identity, size: size, among: clouds).contains { $0.isEmpty }
    }

    /// Sends the pieces that none of these clouds has, as the first one's. Returns false if it has been stopped.
    mutating func send(
        _ image: ImageContents.Item, as clouds: [String], read: ImageContents.Read, goesOn: () -> Bool
    ) throws -> Bool {
        let all = holders(of: image.identity, size: image.size, among: clouds)
        var missing = all.indices.filter { all[$0].isEmpty }[...]
        while !missing.isEmpty {
            guard goesOn() else { return false }
            try write(Array(missing.prefix(PartObjects.batchSize)), of: image, as: clouds[0], read: read)
            missing = missing.dropFirst(PartObjects.batchSize)
        }
        return true
    }

    /// Returns the names of the objects.
    @discardableResult
    private mutating func write(
        _ numbers: [Int], of image: ImageContents.Item, as cloud: String, read: ImageContents.Read
    ) throws -> [String] {
        let key = objects.opaqueName(for: image.identity)
        var pieces: [(name: String, bytes: [UInt8])] = []
        for number in numbers {
            let start = Int64(number) * pieceSize
            pieces.append(("\(cloud).\(key).\(number)", try read(start..<min(image.size, start + pieceSize))))
        }
        _ = try PartObjects.inParallel(pieces) { [objects] piece in try objects.write(piece.name, piece.bytes) }
        holdings[key, default: [:]][cloud, default: Holding()].pieces.formUnion(numbers)
        return pieces.map(\.name)
    }

    /// Returns the pieces of an image in order, and then `nil`.
    func stream(of image: ImageContents.Item) -> () throws -> [UInt8]? {
        var rest = holders(of: image.identity, size: image.size)[...]
        var fetched: [[UInt8]] = []
        return { [objects] in
            if fetched.isEmpty {
                let batch = Array(rest.prefix(PartObjects.batchSize))
                fetched = try PartObjects.inParallel(batch) { try Self.read(anyOf: $0, in: objects) }
                rest = rest.dropFirst(batch.count)
            }
            return fetched.isEmpty ? nil : fetched.removeFirst()
        }
    }

    private static func read(anyOf names: [String], in objects: PartObjects) throws -> [UInt8] {
        var problem = "A part of the image's data is missing at the backup target."
        for name in names {
            do { return try objects.read(name) } catch BackupError.damaged(let text) { problem = text }
        }
        throw BackupError.damaged(problem)
    }

    /// Reads a batch of an image's pieces back, and sends the damaged ones again, as the first cloud's.
    ///
    /// - Returns: the number of the next piece, or `nil` after the last.
    mutating func verify(
        _ image: ImageContents.Item, from first: Int, as clouds: [String], lockDate: Int64?, read: ImageContents.Read
    ) throws -> Int? {
        let all = holders(of: image.identity, size: image.size, among: clouds)
        let batch = Array(all.indices.dropFirst(first).prefix(PartObjects.batchSize))
        let damaged = try PartObjects.inParallel(batch) { [objects] number -> [Int] in
            do { _ = try Self.read(anyOf: all[number], in: objects) } catch BackupError.damaged { return [number] }
            return []
        }
        let names = try write(damaged.flatMap { $0 }, of: image, as: clouds[0], read: read)
        if let lockDate { _ = try objects.lock(names, until: lockDate) { true } }
        return first + batch.count < all.count ? first + batch.count : nil
    }

    /// When a cloud last read all of an image back, in seconds since 1970; 0 if it never has.
    func lastVerification(of image: ImageContents.Item, by cloud: String) -> Int64 {
        holdings[objects.opaqueName(for: image.identity)]?[cloud]?.verifiedAt.max() ?? 0
    }

    mutating func noteVerification(of image: ImageContents.Item, by cloud: String, at now: Int64) throws {
        let key = objects.opaqueName(for: image.identity)
        let prefix = "\(cloud).\(key).\(Self.verified)"
        for time in holdings[key]?[cloud]?.verifiedAt ?? [] { try objects.remove("\(prefix)\(time)") }
        try objects.write("\(prefix)\(now)", [1])
        holdings[key, default: [:]][cloud, default: Holding()].verifiedAt = [now]
    }

    /// Marks these clouds' data of other images as unused, and deletes it once every copy is newer than its mark.
    func prune(keeping images: [ImageContents.Item], of clouds: [String], now: Int64, goesOn: () -> Bool) throws {
        let kept = Set(images.map { objects.opaqueName(for: $0.identity) })
        let copies = try objects.timesOfCopies(of: clouds)
        for (key, byCloud) in holdings {
            for (cloud, holding) in byCloud where clouds.contains(cloud) {
                let prefix = "\(cloud).\(key)."
                var garbage = holding.unusedSince.map { "\(prefix)\(Self.unused)\($0)" }
                if !kept.contains(key) {
                    guard let since = holding.unusedSince.max() else {
                        try objects.write("\(prefix)\(Self.unused)\(max(now, copies.max() ?? 0))", [1])
                        continue
                    }
                    guard let oldest = copies.min(), oldest > since else { continue }
                    let marks = holding.verifiedAt.map { "\(prefix)\(Self.verified)\($0)" }
                    garbage = holding.pieces.sorted().map { "\(prefix)\($0)" } + marks + garbage
                }
                for name in garbage {
                    guard goesOn() else { return }
                    guard try objects.remove(name) else { break }
                }
            }
        }
    }
}
