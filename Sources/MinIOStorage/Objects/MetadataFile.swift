internal import CMinIOStorage
internal import Encoding

/// Parses one drive's `xl.meta`; see `Documentation/formats/minio-drives.md`. No I/O.
enum MetadataFile {
    /// What one drive says about a version.
    struct Record {
        var version: ObjectVersion
        /// From 1.
        var shard = 0
        var inline: Range<Int>?
        var isOnlyInline = false
    }

    static let name = "xl.meta"
    static let maxBytes = 256 << 20
    static let maxShards = 32
    static let liveRemedy = "Start MinIO, and migrate from its address"
    private static let maxVersions = 100_000
    private static let maxParts = 10_000
    /// MinIO uses 1 MiB, and used 10 MiB until 2021.
    private static let blockSizes = 1024...(16 << 20)
    /// Far above S3's limit for a part, and small enough that no sum overflows.
    private static let partSizes = 0...(1 << 43)
    private static let maxMetadataBytes = 1 << 20

    /// Leaves out what clients no longer see.
    static func parse(_ file: [UInt8]) throws(VolumeError) -> [Record] {
        guard file.count > 8, file.starts(with: "XL2 ".utf8) else { throw VolumeError("it is no xl.meta") }
        let isFirstFormat = file[4..<8].elementsEqual("1   ".utf8)
        let minor = isFirstFormat ? 0 : file[6]
        guard isFirstFormat || file[4] == 1 && file[5] == 0 && minor <= 3 && file[7] == 0 else {
            throw VolumeError("its format is newer than this program. \(liveRemedy)")
        }
        var rest = 8..<file.count
        var list = rest
        if minor > 0 {
            guard let bytes = try MessagePack(file, &rest).bytes else { throw invalid("list of versions") }
            list = bytes.indices
            let checksum = bytes.withUnsafeBytes { minio_checksum($0.baseAddress, $0.count, 0) }
            if minor > 1, try MessagePack(file, &rest).integer != Int(checksum & 0xFFFF_FFFF) {
                throw VolumeError("it does not match its checksum")
            }
        }
        let inline = minor > 0 ? inlineData(file, rest) : [:]
        var records: [Record] = []
        try forEachVersion(file, list, hasHeaders: minor == 3) { fields throws(VolumeError) in
            guard var record = try record(fields) else { return }
            record.inline = inline[record.version.id] ?? inline[record.version.layout.directory]
            records.append(record)
        }
        return records
    }

    private static func forEachVersion(
        _ file: [UInt8], _ list: Range<Int>, hasHeaders: Bool, _ visit: (MessagePack) throws(VolumeError) -> Void
    ) throws(VolumeError) {
        var rest = list
        let first = try MessagePack(file, &rest)
        guard hasHeaders else {
            guard let versions = first["Versions"] else { throw invalid("list of versions") }
            for version in versions.elements { try visit(version) }
            return
        }
        guard let format = try MessagePack(file, &rest).integer, format <= 3 else {
            throw VolumeError("its format is newer than this program. \(liveRemedy)")
        }
        guard let count = try MessagePack(file, &rest).integer, 0...maxVersions ~= count else {
            throw VolumeError("it has more than \(maxVersions) versions")
        }
        for _ in 0..<count {
            // The header only repeats some of the fields.
            _ = try MessagePack(file, &rest)
            guard var fields = try MessagePack(file, &rest).bytes?.indices else { throw invalid("version") }
            try visit(MessagePack(file, &fields))
        }
    }

    /// Damage here costs only these shards, which have hashes of their own.
    private static func inlineData(_ file: [UInt8], _ range: Range<Int>) -> [String: Range<Int>] {
        guard let format = range.first, file[format] == 1 else { return [:] }
        var rest = range.dropFirst()
        var places: [String: Range<Int>] = [:]
        (try? MessagePack(file, &rest))?.forEachMember { name, value in places[name.text] = value.bytes?.indices }
        return places
    }

    private static func record(_ fields: MessagePack) throws(VolumeError) -> Record? {
        let type = fields["Type"]?.integer
        guard type != 3 else { throw VolumeError("it has a version from before June 2020. \(liveRemedy)") }
        guard let body = type == 1 ? fields["V2Obj"] : type == 2 ? fields["DelObj"] : nil, let id = uuid(body["ID"]),
            let modified = body["MTime"]?.integer, modified >= 0
        else { throw invalid("version") }
        let system = try dictionary(body["MetaSys"])
        // The first is the trace of a tiered version, and the second a deletion that waits for its replication.
        guard system["x-minio-internal-free-version"] == nil,
            type == 2 || system["x-minio-internal-purgestatus", default: []].isEmpty
        else { return nil }
        var record = Record(version: ObjectVersion(id: id, modified: modified, isDeleteMarker: type == 2))
        guard type == 1 else { return record }
        record.shard = body["EcIndex"]?.integer ?? 0
        record.isOnlyInline = system["x-minio-internal-inline-data"] != nil
        record.version.layout = try layout(body)
        record.version.metadata = try dictionary(body["MetaUsr"])
        // Drives may differ in it, and it means nothing elsewhere.
        record.version.metadata["x-amz-replication-status"] = nil
        record.version.storedChecksum = system["x-minio-internal-crc"] ?? []
        record.version.size = record.version.parts.reduce(0) { $0 + $1.size }
        if let form = unreadableForm(system) {
            record.version.problem = "MinIO has \(form). \(liveRemedy)"
            let sizes = try integers(body["PartASizes"], in: -1...partSizes.upperBound, count: maxParts)
            record.version.size = max(0, sizes.reduce(0, +))
        } else if record.version.size != body["Size"]?.integer {
            throw invalid("size")
        }
        return record
    }

    private static func layout(_ body: MessagePack) throws(VolumeError) -> ObjectVersion.Layout {
        let distribution = try integers(body["EcDist"], in: 1...maxShards, count: maxShards)
        guard body["EcAlgo"]?.integer == 1, body["CSumAlgo"]?.integer == 1, let directory = uuid(body["DDir"]),
            let data = body["EcM"]?.integer, data > 0, data <= distribution.count,
            distribution.sorted().elementsEqual(1...distribution.count), let blockSize = body["EcBSize"]?.integer,
            blockSizes ~= blockSize
        else { throw invalid("erasure code") }
        let numbers = try integers(body["PartNums"], in: 0...maxParts, count: maxParts)
        let sizes = try integers(body["PartSizes"], in: partSizes, count: maxParts)
        guard numbers.count == sizes.count else { throw invalid("list of parts") }
        return ObjectVersion.Layout(
            directory: directory, dataShards: data, blockSize: blockSize, distribution: distribution,
            parts: zip(numbers, sizes).map { ObjectVersion.Part(number: $0, size: $1) })
    }

    private static func unreadableForm(_ system: [String: [UInt8]]) -> String? {
        if system["x-minio-internal-transition-status"]?.text == "complete" { return "moved it to a remote tier" }
        if system.keys.contains(where: { $0.hasPrefix("x-minio-internal-server-side-encryption") }) {
            return "encrypted it"
        }
        return system["x-minio-internal-compression"] == nil ? nil : "compressed it"
    }

    private static func integers(_ list: MessagePack?, in range: ClosedRange<Int>, count: Int) throws(VolumeError)
        -> [Int]
    {
        let elements = list?.elements ?? []
        let values = elements.compactMap(\.integer)
        guard values.count == elements.count, values.count <= count, values.allSatisfy(range.contains) else {
            throw invalid("list of parts or shards")
        }
        return values
    }

    private static func dictionary(_ map: MessagePack?) throws(VolumeError) -> [String: [UInt8]] {
        var values: [String: [UInt8]] = [:]
        var size = 0
        map?.forEachMember { name, value in
            let bytes = value.bytes ?? []
            size += name.count + bytes.count + 32
            guard size <= maxMetadataBytes else { return }
            values[name.map { 65...90 ~= $0 ? $0 + 32 : $0 }.text] = Array(bytes)
        }
        guard size <= maxMetadataBytes else { throw VolumeError("a version has more than 1 MiB of metadata") }
        return values
    }

    private static func uuid(_ value: MessagePack?) -> String? {
        guard let bytes = value?.bytes, bytes.count == 16 else { return nil }
        guard bytes.contains(where: { $0 != 0 }) else { return "null" }
        var digits = ByteText.hex(Array(bytes))
        for place in [20, 16, 12, 8] { digits.insert(UInt8(ascii: "-"), at: place) }
        return digits.text
    }

    private static func invalid(_ part: String) -> VolumeError { VolumeError("it has an invalid \(part)") }
}
