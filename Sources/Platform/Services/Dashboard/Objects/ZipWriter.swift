import Encoding
import Zlib

/// The parts of a zip file whose entries are stored as they come, uncompressed (PKWARE's APPNOTE, with Zip64).
///
/// Only `end` writes the directory, so no program takes an archive that was cut short for a whole one.
struct ZipWriter {
    private struct Entry {
        let name: [UInt8]
        let size, offset: UInt64
        let modified: Int64
        var checksum: UInt32 = 0

        var isLarge: Bool { size >= ZipWriter.overflow }
    }

    /// In a field of 32 bits, it says that the value is in a Zip64 record.
    private static let overflow: UInt64 = 0xFFFF_FFFF
    /// The checksum follows the content, and names are UTF-8.
    private static let flags: UInt64 = 0x0808

    private var entries: [Entry] = []
    private var offset: UInt64 = 0

    /// The header of a file, or of a folder if the name ends with a slash. `modified` is in seconds since 1970.
    mutating func begin(_ name: String, size: UInt64, modified: Int64) -> [UInt8] {
        let entry = Entry(name: Array(name.utf8), size: size, offset: offset, modified: modified)
        entries.append(entry)
        let extra = Self.times(of: entry) + (entry.isLarge ? Self.record((1, 2), (16, 2), (0, 8), (0, 8)) : [])
        let size = entry.isLarge ? Self.overflow : 0
        let start = Self.record((0x0403_4B50, 4)) + Self.description(of: entry, isLarge: entry.isLarge)
        let lengths = Self.record((0, 4), (size, 4), (size, 4), (UInt64(entry.name.count), 2), (UInt64(extra.count), 2))
        return counted(start + lengths + entry.name + extra)
    }

    /// The next bytes of that file.
    mutating func add(_ bytes: [UInt8]) -> [UInt8] {
        entries[entries.count - 1].checksum = ZlibFormat.crc32(bytes, after: entries[entries.count - 1].checksum)
        return counted(bytes)
    }

    /// What follows its content.
    mutating func endEntry() -> [UInt8] {
        let entry = entries[entries.count - 1]
        let width = entry.isLarge ? 8 : 4
        return counted(
            Self.record((0x0807_4B50, 4), (UInt64(entry.checksum), 4), (entry.size, width), (entry.size, width)))
    }

    func end() -> [UInt8] {
        var bytes = entries.flatMap(Self.directoryRecord)
        let (count, length) = (UInt64(entries.count), UInt64(bytes.count))
        if offset + length >= Self.overflow || count >= 0xFFFF {
            bytes += Self.record((0x0606_4B50, 4), (44, 8), (45, 2), (45, 2), (0, 8), (count, 8), (count, 8))
            bytes += Self.record((length, 8), (offset, 8), (0x0706_4B50, 4), (0, 4), (offset + length, 8), (1, 4))
        }
        bytes += Self.record((0x0605_4B50, 4), (0, 4), (min(count, 0xFFFF), 2), (min(count, 0xFFFF), 2))
        return bytes + Self.record((length, 4), (min(offset, Self.overflow), 4), (0, 2))
    }

    private static func directoryRecord(_ entry: Entry) -> [UInt8] {
        let isLarge = entry.isLarge || entry.offset >= overflow
        let large = isLarge ? record((1, 2), (24, 2), (entry.size, 8), (entry.size, 8), (entry.offset, 8)) : []
        let (size, offset) = isLarge ? (overflow, overflow) : (entry.size, entry.offset)
        let extra = times(of: entry) + large
        let mode: UInt64 = entry.name.last == UInt8(ascii: "/") ? 0o040_755 : 0o100_644
        var bytes = record((0x0201_4B50, 4), (0x032D, 2)) + description(of: entry, isLarge: isLarge)
        bytes += record((UInt64(entry.checksum), 4), (size, 4), (size, 4), (UInt64(entry.name.count), 2))
        bytes += record((UInt64(extra.count), 2), (0, 6), (mode << 16, 4), (offset, 4))
        return bytes + entry.name + extra
    }

    /// The version that a reader needs, the flags, the method and the time.
    private static func description(of entry: Entry, isLarge: Bool) -> [UInt8] {
        let date = CivilDate(epochSeconds: entry.modified)
        let day: Int = min(max(date.year - 1980, 0), 127) << 9 | date.month << 5 | date.day
        let time: Int = date.hour << 11 | date.minute << 5 | date.second / 2
        return record((isLarge ? 45 : 20, 2), (flags, 2), (0, 2), (UInt64(time), 2), (UInt64(day), 2))
    }

    /// The format's own time has no zone. This is Info-ZIP's extension.
    private static func times(of entry: Entry) -> [UInt8] {
        record((0x5455, 2), (5, 2), (1, 1), (UInt64(clamping: entry.modified), 4))
    }

    /// Little-endian numbers with their widths in bytes.
    private static func record(_ fields: (value: UInt64, width: Int)...) -> [UInt8] {
        fields.flatMap { field in (0..<field.width).map { UInt8(truncatingIfNeeded: field.value >> (8 * $0)) } }
    }

    private mutating func counted(_ bytes: [UInt8]) -> [UInt8] {
        offset += UInt64(bytes.count)
        return bytes
    }
}
