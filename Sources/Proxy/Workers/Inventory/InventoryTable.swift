import Access
import Ring
import S3Protocol
import StorageWire

/// The lines of an inventory (CSV), and the manifest that names its files.
///
/// Source: Amazon S3 User Guide, "Amazon S3 Inventory list" and "Locating your inventory list".
struct InventoryTable {
    let bucket: [UInt8]
    let configuration: InventoryConfiguration

    /// - Parameter item: no subdirectory.
    func line(_ item: VersionListing.Item, in cluster: Cluster, now: Timestamp) -> [UInt8] {
        guard case .version(let row, let id, let isLatest) = item else { return [] }
        let value = try? ObjectRowValue(decoding: row.value)
        let type = StoredType(value?.contentType ?? [])
        let isMark = row.isDeleteMarker
        var columns = [bucket, PercentEncoding.encoded(VersionName.decode(row.name)?.object ?? row.name)]
        if configuration.hasVersions {
            columns += [id?.text ?? [], Self.text(isLatest), Self.text(isMark)]
        }
        for field in configuration.fields {
            switch field {
            // A mark of deletion has a time, and nothing else.
            case .lastModified: columns.append(ObjectDate(row.modified, now: now).s3)
            case _ where isMark: columns.append([])
            case .size: columns.append(Array("\(type.link?.size ?? type.size(of: row.bytes))".utf8))
            case .etag: columns.append(row.visibleETag)
            case .storageClass: columns.append(cluster.storageClass(of: type))
            case .isMultipart:
                // The name of a version only has the ETag of that.
                let isParts = type.pointer?.largeETag?.contains(UInt8(ascii: "-")) ?? (type.manifest?.upload != nil)
                columns.append(Self.text(isParts))
            case .replication, .accessTier: columns.append([])
            }
        }
        return Array(columns.map(CSV.quoted).joined(separator: [UInt8(ascii: ",")])) + [UInt8(ascii: "\n")]
    }

    private static func text(_ flag: Bool) -> [UInt8] { Array((flag ? "true" : "false").utf8) }

    private var schema: String {
        (["Bucket", "Key"] + (configuration.hasVersions ? ["VersionId", "IsLatest", "IsDeleteMarker"] : [])
            + configuration.fields.map(\.rawValue)).joined(separator: ", ")
    }

    /// A file with lines, packed.
    struct File {
        var number: UInt64
        var size: Int64
        /// 16 bytes.
        var md5: [UInt8]
    }

    /// - Parameter began: seconds since 1970.
    func manifest(_ files: [File], began: Int64) -> [UInt8] {
        func text(_ bytes: [UInt8]) -> JSONValue { .string(String(decoding: bytes, as: UTF8.self)) }
        let files = files.map { file in
            JSONValue(fields: [
                "key": text(fileName(file.number)), "size": file.size, "MD5checksum": text(ByteText.hex(file.md5)),
            ])
        }
        return JSONValue(fields: [
            "sourceBucket": text(bucket), "destinationBucket": text(Array("arn:aws:s3:::".utf8) + configuration.bucket),
            "version": "2016-11-30", "creationTimestamp": "\(began * 1000)", "fileFormat": "CSV", "fileSchema": schema,
            "files": files,
        ]).encoded
    }

    var place: [UInt8] { configuration.place(ofBucket: bucket) }

    func fileName(_ number: UInt64) -> [UInt8] { place + Array("data/\(String(number, radix: 16)).csv.gz".utf8) }

    /// The folder of the manifest: `2026-12-23T01-00Z/`.
    static func folder(_ began: Int64) -> [UInt8] {
        let time = String(decoding: SwiftTimestamp.s3(seconds: began), as: UTF8.self).prefix(16)
        return Array((time.replacing(":", with: "-") + "Z/").utf8)
    }
}
