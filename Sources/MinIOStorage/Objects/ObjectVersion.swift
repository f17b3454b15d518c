internal import Encoding

/// A version or a delete marker on MinIO's drives. It holds no content.
package struct ObjectVersion: Sendable {
    /// A part of an upload.
    package struct Part: Hashable, Sendable {
        let number: Int
        package let size: Int
    }

    /// How its bytes are stored, which is the same on every drive.
    struct Layout: Hashable {
        var directory = ""
        var dataShards = 0
        var blockSize = 0
        /// The shard that each drive of the set has, from 1.
        var distribution: [Int] = []
        var parts: [Part] = []
    }

    /// Where one drive has its share of the bytes.
    struct Shard {
        /// From 0. The first `dataShards` are the content itself.
        let index: Int
        /// The object's directory.
        let path: FilePath
        /// Its place in `xl.meta`, if it is there.
        let inline: Range<Int>?
        /// Whether there is no use in looking for a part's file.
        let isOnlyInline: Bool
    }

    /// A UUID in lower case, or `null`.
    package let id: String
    /// In nanoseconds since 1970.
    package let modified: Int
    package let isDeleteMarker: Bool
    /// As clients see it.
    package internal(set) var size = 0
    /// Headers, tags, the lock and the ETag, by their names in lower case.
    package internal(set) var metadata: [String: [UInt8]] = [:]
    /// Why its content cannot be read, and what to do about that.
    package internal(set) var problem: String?
    var storedChecksum: [UInt8] = []
    var layout = Layout()
    var shards: [Shard] = []

    package var etag: String? { metadata["etag"]?.text }
    package var parts: [Part] { layout.parts }

    /// The checksum that its writer has sent, as S3's header. `nil` too for a kind that is not known here.
    package var checksum: (header: String, value: String)? {
        let kinds: [Int: (name: String, length: Int)] = [
            2: ("sha256", 32), 4: ("sha1", 20), 8: ("crc32", 4), 16: ("crc32c", 4), 256: ("crc64nvme", 8),
        ]
        let (trailing, multipart, withParts, fullObject) = (1, 64, 128, 512)
        // Its flags are a varint of one or two bytes.
        guard storedChecksum.count > 2 else { return nil }
        let isLong = storedChecksum[0] >= 128
        let flags = Int(storedChecksum[0] & 127) | (isLong ? Int(storedChecksum[1]) << 7 : 0)
        guard let kind = kinds[flags & ~(trailing | multipart | withParts | fullObject)] else { return nil }
        let value = storedChecksum.dropFirst(isLong ? 2 : 1).prefix(kind.length)
        guard value.count == kind.length else { return nil }
        let isComposite = flags & multipart != 0 && flags & fullObject == 0 && kind.name != "crc64nvme"
        return ("x-amz-checksum-" + kind.name, ByteText.base64(value).text + (isComposite ? "-\(parts.count)" : ""))
    }
}

/// A key with all that is known of it.
package struct StoredKey: Sendable {
    package let key: [UInt8]
    /// The newest first.
    package internal(set) var versions: [ObjectVersion] = []
    /// Why its versions are not known. For a folder that cannot be listed, the key ends with a slash.
    package internal(set) var failure: String?
    package internal(set) var isFolder = false
}
