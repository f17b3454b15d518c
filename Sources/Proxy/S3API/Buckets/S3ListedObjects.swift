import Access
import Proxy
import S3Protocol
import StorageWire

/// Writes what a listing says about each object, apart from its name.
///
/// Neighbors mostly have the same stored content type, so it keeps what it read from the last one.
struct S3ListedObjects {
    let now: Timestamp
    private let cluster: Cluster
    private var contentType: [UInt8]?
    private var modified: Timestamp?
    private var etag: [UInt8]?
    private var size: Int64?
    private var checksum: (algorithm: [UInt8], kind: ChecksumKind)?
    private var storageClass: [UInt8] = []

    init(_ request: ProxyRequest) {
        cluster = request.cluster
        now = request.now
    }

    mutating func add(_ row: TableRow, to xml: inout XMLWriter) {
        let value = (try? ObjectRowValue(decoding: row.value)) ?? ObjectRowValue(etag: [], contentType: [])
        if value.contentType != contentType { read(value.contentType) }
        xml.add("LastModified", epochSeconds: ObjectDate(modified ?? row.timestamp, now: now).seconds)
        xml.add("ETag", quoted: etag ?? ByteText.hex(value.etag))
        if let checksum {
            xml.add("ChecksumAlgorithm", checksum.algorithm)
            xml.add("ChecksumType", checksum.kind.type)
        }
        xml.add("Size", size ?? row.bytes)
        xml.add("StorageClass", storageClass)
    }

    private mutating func read(_ stored: [UInt8]) {
        let type = StoredType(stored)
        contentType = stored
        modified = type.modified
        etag = type.listedETag
        size = type.link?.size ?? type.pointer?.size ?? type.manifest?.size
        checksum = type.checksum.map { (Array($0.algorithm.rawValue.utf8), $0) }
        storageClass = cluster.storageClass(of: type)
    }
}
