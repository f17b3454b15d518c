import Cryptography
import NIOCore

/// The data keys of a disk and of its ancestors, in memory. The batches of all other disks are not encrypted.
struct Keyring: Sendable {
    private var dataKeys: [Key: [UInt8]] = [:]
    /// Random for each opening. Names of batches repeat in a store that was restored from a backup; nonces must not.
    private var salt: UInt64 = 0

    private static let keyBytes = 32
    private static let maximumAncestors = 4096

    var disks: Set<Key> { Set(dataKeys.keys) }

    /// For a disk that is not encrypted.
    init() {}

    init(of record: DiskRecord, keys: (any DiskKeys)?) throws {
        guard let encryption = record.encryption else { return }
        guard let keys else { throw DiskError.invalid("the disk is encrypted, and this process has no key") }
        let own = try keys.unwrap(encryption.wrappedKey, with: encryption.keyID)
        guard let list = try? Self.box(own).open(encryption.inheritedKeys, context: Array(record.key.hex.utf8)) else {
            throw DiskError.corrupt("the key does not open \(record.key.recordName)")
        }
        var bytes = ByteBuffer(bytes: list)
        while let (high, low) = bytes.readMultipleIntegers(as: (UInt64, UInt64).self) {
            dataKeys[Key(high: high, low: low)] = bytes.readBytes(length: Self.keyBytes)
        }
        dataKeys[record.key] = own
        salt = try RandomBytes.makeUInt64()
    }

    /// `nil` for a batch that is not encrypted.
    func cipher(for batch: ObjectID) -> BatchCipher? {
        dataKeys[batch.disk].map { BatchCipher(dataKey: $0, batch: batch, salt: salt) }
    }

    mutating func keep(only disks: Set<Key>) { dataKeys = dataKeys.filter { disks.contains($0.key) } }

    /// Makes a data key for a new disk, which inherits these.
    func encryption(ofNew disk: Key, keyID: String, keys: (any DiskKeys)?) throws -> DiskEncryption {
        guard let keys, keyID.utf8.count <= UInt8.max else { throw DiskError.invalid("there is no such key") }
        guard dataKeys.count <= Self.maximumAncestors else {
            throw DiskError.invalid("an encrypted disk shares blocks with at most \(Self.maximumAncestors) ancestors")
        }
        var list = ByteBuffer()
        for (ancestor, dataKey) in dataKeys {
            list.write(key: ancestor)
            list.writeBytes(dataKey)
        }
        let own = try RandomBytes.make(Self.keyBytes)
        return DiskEncryption(
            keyID: keyID, wrappedKey: try keys.wrap(own, with: keyID),
            inheritedKeys: try Self.box(own).seal(Array(buffer: list), context: Array(disk.hex.utf8)))
    }

    private static func box(_ dataKey: [UInt8]) -> SealedBox {
        SealedBox(key: MessageAuthenticator(key: dataKey).code(Array("inherited keys".utf8)))
    }
}
