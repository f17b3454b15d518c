import LocalNode
import S3Protocol

/// Reads an object into a file, which gets its name only when it is complete and verified.
///
/// A large object is read in ranges. Past the end of its content, the partial file has a receipt for each finished
/// range: a hash of the object's identity and the range's checksum. A later run keeps a range only if its bytes give
/// the same receipt, so neither a crash nor a replaced object can leave wrong bytes.
package struct Download: Sendable {
    private let object: ObjectEntry
    private let context: TransferContext

    private static let receiptSize = Int64(ChecksumAlgorithm.sha256.length)

    package init(_ object: ObjectEntry, _ context: TransferContext) {
        self.object = object
        self.context = context
    }

    /// Writes the object to standard output. A wrong checksum throws after the last byte.
    package func writeToStandardOutput() throws { _ = try stream(to: StandardStreams.write) }

    func save(to target: LocalPath) throws {
        if target.name.isFolder {
            _ = try target.openParent(creating: true)
        } else if object.size > context.settings.partSize(for: object.size) {
            try saveRanges(of: context.client.head(object), to: target)
        } else {
            let attributes = context.settings.preservesAttributes ? try context.client.head(object).fileAttributes : nil
            try saveWhole(in: PartialFile(for: target, isPrivate: attributes?.permissions != nil))
        }
    }

    private func saveWhole(in partial: PartialFile) throws {
        do {
            if partial.isResumed { try partial.file.resize(to: 0) }
            var offset: Int64 = 0
            let (head, isVerified) = try stream { chunk in
                try partial.file.write(chunk, at: offset)
                offset += Int64(chunk.count)
            }
            try publish(partial, as: head, isVerified: isVerified)
        } catch {
            partial.discard()
            throw error
        }
    }

    /// Returns the object that was read, which may be newer than the listed one, and whether a checksum has matched.
    private func stream(to write: ([UInt8]) throws -> Void) throws -> (head: ObjectHead, isVerified: Bool) {
        var received: ObjectHead?
        var check: ContentCheck?
        try context.client.read(object) { head in
            received = head
            check = try contentCheck(for: head)
        } receive: { chunk in
            check?.update(chunk)
            try write(chunk)
            advance(by: chunk.count)
        }
        guard let received else { throw S3Failure.malformed("it has no headers") }
        let matches = check?.finish()
        guard try matches != false || check?.isMisleading(about: received.entry, context.client) == true else {
            throw ContentCheck.mismatch
        }
        return (received, matches == true)
    }

    private func saveRanges(of head: ObjectHead, to target: LocalPath) throws {
        var check = try contentCheck(for: head)
        let combined = check?.isCombinable == true ? check?.expected : nil
        let size = head.entry.size
        let partSize = context.settings.partSize(for: size)
        let receipts = size..<size + Int64((0..<size).pieceCount(of: partSize)) * Self.receiptSize
        let hasOwnMode = context.settings.preservesAttributes && head.fileAttributes.permissions != nil
        let partial = try PartialFile(for: target, isPrivate: hasOwnMode)
        try partial.file.resize(to: receipts.upperBound)
        let isNeverRead = !partial.isResumed && (combined != nil || check == nil && context.receipts == nil)
        let ranges = try context.mapParts(of: size, partSize: partSize) { index, range in
            let slot = receipts.piece(index, of: Self.receiptSize)
            let checksum = try save(
                range, of: head.entry, in: partial.file, receiptAt: slot, combined?.algorithm ?? .crc32c,
                bypassesCache: isNeverRead)
            return (checksum: checksum, length: UInt64(range.count))
        }
        let matches = try combined.map { $0 == Checksum.fullObject(ranges) } ?? check?.matches(partial.file, size: size)
        guard try matches != false || check?.isMisleading(about: head.entry, context.client) == true else {
            partial.discard()
            throw ContentCheck.mismatch
        }
        try partial.file.resize(to: size)
        try publish(partial, as: head, isVerified: matches == true)
    }

    /// What no checksum has verified gets a receipt, because the next `sync` cannot compare it either.
    private func publish(_ partial: PartialFile, as head: ObjectHead, isVerified: Bool) throws {
        let entry = head.entry
        let needsReceipt = !isVerified && context.receipts != nil
        let crc = needsReceipt ? try Payload.file(partial.file, 0..<entry.size).checksum(.crc32c) : nil
        let attributes = context.settings.preservesAttributes ? head.fileAttributes : nil
        try partial.publish(modified: entry.modified, attributes: attributes)
        if let crc, let status = try? partial.file.status() {
            context.receipts?.record(entry.location, etag: entry.etag, holds: .file(status, crc: crc))
        }
    }

    private func save(
        _ range: Range<Int64>, of object: ObjectEntry, in file: OpenFile, receiptAt slot: Range<Int64>,
        _ algorithm: ChecksumAlgorithm, bypassesCache: Bool
    ) throws -> Checksum {
        func receipt(_ checksum: Checksum) -> [UInt8]? {
            object.etag.map {
                Checksum(.sha256, of: Array("\(object.location) \($0) \(range) \(checksum.hex)".utf8)).value
            }
        }
        let saved = try file.read(slot)
        if saved.contains(where: { $0 != 0 }) {
            let checksum = try Payload.file(file, range).checksum(algorithm)
            if receipt(checksum) == saved {
                context.progress.advance(bytes: range.count)
                return checksum
            }
        }
        let writer = RangeWriter(file, range: range, bypassesCache: bypassesCache)
        var running = RunningChecksum(algorithm)
        try context.client.read(object, range: range) { chunk in
            chunk.withUnsafeBytes { running.update($0) }
            try writer.append(chunk)
            advance(by: chunk.count)
        }
        try writer.flush()
        let checksum = Checksum(algorithm, running.finish())
        if let receipt = receipt(checksum) { try file.write(receipt, at: slot.lowerBound) }
        return checksum
    }

    private func advance(by count: Int) {
        context.progress.advance(bytes: count)
        context.downloadLimit?.wait(for: count)
    }

    private func contentCheck(for head: ObjectHead) throws -> ContentCheck? {
        context.settings.verifiesDownloads ? try ContentCheck(head, context) : nil
    }
}
