import NIOCore

/// What the record of an encrypted disk says about its keys. It never changes.
struct DiskEncryption: Equatable, Sendable {
    /// Names the key that has wrapped the disk's data key.
    let keyID: String
    let wrappedKey: [UInt8]
    /// The data keys of the disks whose batches it shares, encrypted with its own.
    let inheritedKeys: [UInt8]
}

extension DiskEncryption {
    func encode(into bytes: inout ByteBuffer) {
        bytes.write(string: keyID)
        for field in [wrappedKey, inheritedKeys] {
            bytes.write(count: field.count)
            bytes.writeBytes(field)
        }
    }

    init(_ reader: inout FieldReader) throws {
        self.init(keyID: try reader.string(), wrappedKey: try reader.blob(), inheritedKeys: try reader.blob())
    }
}
