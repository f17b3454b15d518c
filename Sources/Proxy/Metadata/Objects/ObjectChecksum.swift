package import S3Protocol
package import StorageWire

/// The checksum that an object has besides its ETag: of its bytes, or of the checksums of its parts.
package struct ObjectChecksum: Equatable {
    package var algorithm: ChecksumAlgorithm
    /// As it stands in headers and documents.
    package var text: [UInt8]
    /// Of the bytes; otherwise of the checksums of the parts.
    package var isFullObject = true

    package init(_ checksum: Checksum) {
        algorithm = checksum.algorithm
        text = checksum.base64
    }

    /// Of an object that was sent in parts; `nil` when not all of them have the same kind.
    ///
    /// - Parameter kind: what the client has asked for when it began.
    package init?(of parts: [TableRow], _ kind: ChecksumKind?) {
        let checksums = parts.compactMap { part in part.checksum.flatMap { Checksum($0.algorithm, base64: $0.text) } }
        guard checksums.count == parts.count, let algorithm = checksums.first?.algorithm,
            kind == nil || kind?.algorithm == algorithm
        else { return nil }
        self.algorithm = algorithm
        isFullObject = kind?.isFullObject ?? ChecksumKind.isFullObject(algorithm)
        if isFullObject {
            let lengths = parts.map { UInt64(clamping: $0.bytes) }
            guard let whole = Checksum.fullObject(zip(checksums, lengths).map { (checksum: $0, length: $1) }) else {
                return nil
            }
            text = whole.base64
        } else {
            guard let composite = Checksum.composite(checksums) else { return nil }
            text = composite
        }
    }

    package var kind: ChecksumKind { ChecksumKind(algorithm, isFullObject: isFullObject) }

    /// `CRC32 q83vEg== FULL_OBJECT`, as it is kept with an object.
    package var stored: [UInt8] {
        var stored: [UInt8] = []
        stored.reserveCapacity(text.count + 24)
        stored.append(contentsOf: algorithm.rawValue.utf8)
        stored.append(32)
        stored.append(contentsOf: text)
        stored.append(isFullObject ? " FULL_OBJECT" : " COMPOSITE")
        return stored
    }

    /// `nil` for anything else.
    package init?(stored: [UInt8]) {
        guard let name = stored.firstIndex(of: 32), let end = stored.lastIndex(of: 32), name < end,
            let algorithm = ChecksumAlgorithm(name: stored[..<name])
        else { return nil }
        self.algorithm = algorithm
        text = Array(stored[(name + 1)..<end])
        isFullObject = stored[(end + 1)...].equals("FULL_OBJECT")
    }
}

extension ObjectMetadata {
    package var checksum: ObjectChecksum? {
        items.first { $0.name == S3Item.checksum }.flatMap { ObjectChecksum(stored: $0.value) }
    }

    /// Gives the object a checksum, whose kind listings tell.
    package mutating func set(_ checksum: ObjectChecksum) {
        items.set(MetadataItem(name: S3Item.checksum, value: checksum.stored))
        StoredType.set(checksum.kind, in: &contentType)
    }

    /// For an object whose readers get other bytes than those that its checksum is of.
    package mutating func removeChecksum() {
        items.removeAll { $0.name == S3Item.checksum }
        contentType = storedType.with(checksum: nil).bytes
    }
}

/// Which checksum an object has, or gets when it is sent in parts (`x-amz-checksum-algorithm`, `x-amz-checksum-type`).
package struct ChecksumKind: Equatable, Sendable {
    package var algorithm: ChecksumAlgorithm
    package var isFullObject: Bool

    package init(_ algorithm: ChecksumAlgorithm, isFullObject: Bool) {
        self.algorithm = algorithm
        self.isFullObject = isFullObject
    }

    /// What the API calls the two ways to make it.
    package var type: StaticString { isFullObject ? "FULL_OBJECT" : "COMPOSITE" }

    /// What clients get that don't say.
    package static func isFullObject(_ algorithm: ChecksumAlgorithm) -> Bool { algorithm == .crc64nvme }

    package var stored: [UInt8] { Array("\(algorithm.rawValue) \(type)".utf8) }

    package init?(stored: [UInt8]) {
        let parts = stored.split(separator: 32)
        guard parts.count == 2, let algorithm = ChecksumAlgorithm(name: parts[0]) else { return nil }
        self.algorithm = algorithm
        isFullObject = parts[1].equals("FULL_OBJECT")
    }
}

extension ObjectHead {
    /// Of an upload in parts: what it was begun with.
    package var checksumKind: ChecksumKind? { item(S3Item.checksum).flatMap { ChecksumKind(stored: $0) } }
}
