import NIOCore

/// The four bytes that identify each kind of stored object. They are followed by the format version.
enum Magic: UInt32 {
    case batch = 0x5246_4442  // RFDB
    case map = 0x5246_444D  // RFDM
    case pointer = 0x5246_4450  // RFDP
    case record = 0x5246_4452  // RFDR
    case recordWithHistory = 0x5246_4448  // RFDH
    case encryptedRecord = 0x5246_4445  // RFDE

    static let version: UInt32 = 1
}

/// Reads the big-endian fields of a stored object, and throws `corrupt` for anything out of range.
struct FieldReader {
    private var bytes: ByteBuffer
    private let name: String

    /// Checks the magic number and the version.
    init(_ bytes: ByteBuffer, _ magic: Magic, name: String) throws {
        self.bytes = bytes
        self.name = name
        try require(try integer(UInt32.self) == magic.rawValue)
        let version = try integer(UInt32.self)
        guard version == Magic.version else {
            throw DiskError.corrupt("\(name) has format version \(version), which this release does not support")
        }
    }

    func require(_ condition: Bool) throws {
        guard condition else { throw DiskError.corrupt("\(name) is malformed") }
    }

    func finish() throws { try require(bytes.readableBytes == 0) }

    mutating func integer<Value: FixedWidthInteger>(_: Value.Type) throws -> Value {
        guard let value = bytes.readInteger(as: Value.self) else { throw DiskError.corrupt("\(name) is truncated") }
        return value
    }

    mutating func count() throws -> Int { Int(try integer(UInt32.self)) }

    /// A size of a disk or an offset in one.
    mutating func size() throws -> Int64 {
        let size = try integer(Int64.self)
        try require((0...DiskLimits.maximumDiskSize).contains(size))
        return size
    }

    mutating func flag() throws -> Bool {
        let value = try integer(UInt8.self)
        try require(value <= 1)
        return value == 1
    }

    mutating func string() throws -> String {
        let length = Int(try integer(UInt8.self))
        guard let string = bytes.readString(length: length) else { throw DiskError.corrupt("\(name) is truncated") }
        return string
    }

    mutating func blob() throws -> [UInt8] {
        let length = try count()
        guard let blob = bytes.readBytes(length: length) else { throw DiskError.corrupt("\(name) is truncated") }
        return blob
    }

    mutating func key() throws -> Key { Key(high: try integer(UInt64.self), low: try integer(UInt64.self)) }

    mutating func position() throws -> LogPosition {
        let position = LogPosition(epoch: try integer(UInt64.self), sequence: try integer(UInt64.self))
        try require(position.epoch < 1 << 62 && position.sequence < 1 << 62)
        return position
    }

    mutating func objectID() throws -> ObjectID { ObjectID(disk: try key(), position: try position()) }
}

extension ByteBuffer {
    mutating func write(magic: Magic) { writeMultipleIntegers(magic.rawValue, Magic.version) }
    mutating func write(count: Int) { writeInteger(UInt32(count)) }
    mutating func write(flag: Bool) { writeInteger(UInt8(flag ? 1 : 0)) }
    mutating func write(key: Key) { writeMultipleIntegers(key.high, key.low) }
    mutating func write(position: LogPosition) { writeMultipleIntegers(position.epoch, position.sequence) }

    mutating func write(id: ObjectID) {
        write(key: id.disk)
        write(position: id.position)
    }

    mutating func write(string: String) {
        writeInteger(UInt8(string.utf8.count))
        writeString(string)
    }
}
