import CMinIOStorage
import LocalNode

@testable import MinIOStorage
@testable import Proxy

/// A file of a MinIO's drive. Input that does not begin like an `xl.meta` also becomes the list of versions in one.
func minIODrive(_ input: [UInt8]) {
    _ = try? DriveFormat(parsing: input)
    _ = try? BucketSettings(parsing: [1, 0, 1, 0] + input)
    let masterKey = "key:" + String(repeating: "A", count: 43) + "="
    _ = try? VolumeSecrets { $0 == "MINIO_KMS_SECRET_KEY" ? masterKey : nil }.document(input, at: "config/config.json")
    var file = input
    if !input.starts(with: "XL2 ".utf8) {
        func word(_ value: UInt64) -> [UInt8] { [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: value >> $0) } }
        file = Array("XL2 ".utf8) + [1, 0, 3, 0, 0xC6]
        file += word(UInt64(input.count)) + input
        file += [0xCE] + word(minio_checksum(input, input.count, 0))
    }
    guard let records = try? MetadataFile.parse(file) else { return }
    for record in records {
        check(record.inline?.upperBound ?? 0 <= file.count, "inline data is inside the file")
        check(record.version.size >= 0, "a size is not negative")
    }
    var quorum = VersionQuorum(size: 2)
    for position in 0..<2 { quorum.add(records, position: position, path: FilePath("/dev/null")) }
    for version in (try? quorum.versions()) ?? [] {
        _ = version.checksum
        guard version.size > 0 else { continue }
        check((try? version.read(version.size - 1..<version.size)) == nil, "nothing is read without its shards")
    }
}

/// MinIO's file of variables. Its lines are also the values that `mc admin config set` gives a webhook.
func minIOSettings(_ input: [UInt8]) throws {
    var values: [String: String] = [:]
    for line in input.split(separator: 10) {
        let (key, value) = Array(line).cut(at: UInt8(ascii: "="))
        values[key.text] = value.text
    }
    var webhook = MinIOWebhook(name: "a")
    if (try? webhook.apply(values)) != nil {
        check(MinIOWebhook.all(in: webhook.entry) == [webhook], "a webhook's values make that one target")
    }
    var variables = try MinIOVariables(["MINIO_CONFIG_ENV_FILE": "/file"]) { $0 == "/file" ? input.text : nil }
    _ = variables.takeSessionLifetime()
    for name in variables.names(beginningWith: "MINIO_ROOT_") { _ = try variables.take(name) }
    _ = try variables.finish()
}
