import Encoding
import HTTPClient
import JSON
import LocalNode
import MinIOStorage
import S3Protocol

/// Answers an import from the drives of a stopped MinIO, as that MinIO would.
struct DriveSource: StoppedMinIO {
    let volume: MinIOVolume
    let buckets: [ObjectEntry]

    /// Throws if a MinIO is running on the drives.
    init(_ volume: MinIOVolume) throws {
        try volume.requireStopped()
        self.volume = volume
        buckets = try volume.buckets().map { name in
            // Settings that cannot be read fail their bucket later.
            let created = (try? volume.settings(of: name))?.created.map { ObjectTime(seconds: Int64($0)) }
            return ObjectEntry(location: S3Location(bucket: name), kind: .bucket, modified: created)
        }
    }

    /// For reading objects only.
    init(objectsOf volume: MinIOVolume) {
        self.volume = volume
        buckets = []
    }

    var deploymentID: String { volume.deploymentID }
    var drives: [String] { volume.drives }
    var warnings: [String] { volume.warnings }

    func revision() throws -> String { try volume.revision() }

    func remove(bucket: String) throws -> [String] { try VolumeRemoval(volume).remove(bucket: bucket) }

    func removeSystemFiles() throws -> [String] { try VolumeRemoval(volume).removeSystemFiles() }

    // MARK: Objects

    func keys(in bucket: S3Location, listsVersions: Bool) throws -> any KeyCursor {
        try DriveCursor(KeyWalk(existing(bucket), of: volume), bucket: bucket)
    }

    func head(_ object: ObjectEntry) throws -> ObjectHead {
        let version = try Self.version(of: object)
        if let problem = version.problem { throw CommandError(problem) }
        var headers = [HTTPField("Content-Length", String(version.size))]
        for (name, value) in version.metadata.sorted(by: { $0.key < $1.key }) where name != "content-length" {
            guard name.utf8.allSatisfy({ $0 > 32 && $0 != 127 && $0 != UInt8(ascii: ":") }),
                !value.contains(where: { $0 == 0 || $0 == 10 || $0 == 13 })
            else { throw CommandError("its metadata \(name.debugDescription) cannot be sent as a header") }
            if name == "x-amz-tagging" {
                if !value.isEmpty { headers.append(HTTPField("x-amz-tagging-count", "\(Self.tags(value).count)")) }
            } else if name.hasPrefix("x-amz-object-lock-") {
                headers.append(HTTPField(name, value.text.uppercased()))
            } else {
                headers.append(HTTPField(name: Array(name.utf8), value: value))
            }
        }
        if let (header, value) = version.checksum { headers.append(HTTPField(header, value)) }
        return try ObjectHead(HTTPClientResponse(status: 200, headers: headers), of: object)
    }

    func parts(of object: ObjectEntry, count: Int) throws -> [SourcePart]? {
        let parts = try Self.version(of: object).parts
        return parts.count == count ? parts.map { SourcePart(size: Int64($0.size)) } : nil
    }

    func bytes(of object: ObjectEntry, in range: Range<Int64>) throws -> [UInt8] {
        try Self.version(of: object).read(Int(range.lowerBound)..<Int(range.upperBound))
    }

    func tagQuery(of entry: ObjectEntry) throws -> String {
        try Self.tags(Self.version(of: entry).metadata["x-amz-tagging"] ?? []).sorted().joined(separator: "&")
    }

    private static func tags(_ stored: [UInt8]) -> [String] {
        func encoded(_ text: ArraySlice<UInt8>) -> String {
            S3Escaping.component(PercentEncoding.decoded(text, plusIsBlank: true))
        }
        return stored.split(separator: UInt8(ascii: "&")).map { pair in
            let key = pair.prefix { $0 != UInt8(ascii: "=") }
            return encoded(key) + "=" + encoded(pair.dropFirst(key.count + 1))
        }
    }

    private static func version(of entry: ObjectEntry) throws -> ObjectVersion {
        guard let version = entry.handle as? ObjectVersion else { throw CommandError("it is not on MinIO's drives") }
        return version
    }

    // MARK: Settings

    /// Any name would pass for an empty bucket.
    private func existing(_ bucket: S3Location) throws -> String {
        guard buckets.contains(where: { $0.location.bucket == bucket.bucket }) else {
            throw CommandError("MinIO's drives have no bucket \(bucket.bucket)")
        }
        return bucket.bucket
    }

    func configuration(_ subresource: String, _ root: StaticString, of bucket: S3Location) throws -> XMLElement? {
        guard subresource != "location" else { return try location() }
        guard let bytes = try volume.settings(of: existing(bucket)).documents[subresource] else { return nil }
        guard let document = S3ResponseBody(bytes).result(root) else {
            throw CommandError("MinIO's drives have no valid \(root)")
        }
        return document
    }

    private func location() throws -> XMLElement? {
        // An encrypted configuration is reported with the users.
        let stored = try? volume.configuration()
        guard let region = stored?["site"]?["_"]?["region"] ?? stored?["region"]?["_"]?["name"] else { return nil }
        var element = XMLElement(Array("LocationConstraint".utf8))
        element.text = Array(region.utf8)
        return element
    }

    func policy(of bucket: S3Location) throws -> JSONValue? { try json("policy", of: bucket) }

    func quota(of bucket: S3Location) throws -> JSONValue? { try json("quota", of: bucket) }

    private func json(_ setting: String, of bucket: S3Location) throws -> JSONValue? {
        try volume.settings(of: existing(bucket)).documents[setting].map { try JSONValue(parsing: $0) }
    }

    func identities() throws -> MinIOIdentities {
        let files = try volume.exportIdentities()
        var identities = try MinIOIdentities(exportedBy: volume.rootUser ?? "minioadmin", now: .now) { _ in
            nil
        } file: { path in
            files.first { "iam-assets/\($0.key).json" == path }?.value.encoded
        }
        if volume.rootUser == nil, !identities.orphanKeys.isEmpty {
            identities.notes.append("any of those keys that are the root user's, because MINIO_ROOT_USER is not set")
        }
        return identities
    }

    func serverConfiguration() throws -> [String: [String: [String: String]]] { try volume.configuration() }

    func serverNotes() throws -> [String] {
        let stored = try volume.configuration()
        func isOn(_ subsystem: String, _ key: String) -> Bool {
            stored[subsystem]?.values.contains { $0[key] != nil && $0["enable"] != "off" } == true
        }
        let features = try [
            ("the sign-in through LDAP", isOn("identity_ldap", "server_addr")),
            ("the sign-in through OpenID", isOn("identity_openid", "config_url")),
            ("remote tiers", volume.systemFile("config/tier-config.bin") != nil),
            ("site replication", volume.systemFile("config/site-replication/state.json") != nil),
        ]
        return features.filter(\.1).map(\.0)
    }
}

/// Turns the keys on the drives into the rows that MinIO would list.
private struct DriveCursor: KeyCursor {
    private var walk: KeyWalk
    private let bucket: S3Location
    private var next: StoredKey?

    init(_ walk: KeyWalk, bucket: S3Location) {
        self.walk = walk
        self.bucket = bucket
        next = self.walk.next()
    }

    var key: ObjectKey? { next.map { ObjectKey(bytes: $0.key) } }

    mutating func take() -> ObjectHistory {
        guard let stored = next else { return ObjectHistory() }
        next = walk.next()
        return ObjectHistory(stored, in: bucket)
    }
}

extension ObjectHistory {
    init(_ stored: StoredKey, in bucket: S3Location) {
        let location = bucket.appending(ObjectKey(bytes: stored.key))
        let entries = stored.versions.enumerated().map { index, version in
            let milliseconds = Int64(version.modified / 1_000_000)
            var entry = ObjectEntry(location: location, kind: version.isDeleteMarker ? .deleteMarker : .object)
            entry.size = Int64(version.size)
            entry.modified = ObjectTime(seconds: (milliseconds + 999) / 1000)
            entry.milliseconds = milliseconds
            entry.etag = version.etag.map(ObjectEntry.unquoted)
            entry.versionID = version.id
            entry.isLatest = index == 0
            entry.handle = version
            return entry
        }
        self.init(entries: entries, failure: stored.failure)
    }
}
