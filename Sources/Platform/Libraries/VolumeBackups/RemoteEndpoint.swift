import HTTPClient
package import JSON

/// An S3 bucket or a Swift container for backups, with the credentials for it.
package struct RemoteEndpoint: Equatable, Sendable {
    package enum API: String, Sendable {
        case s3, swift
    }

    package let api: API
    /// S3: the endpoint. Swift: where to sign in, by v1 authentication or, if it ends with `/v3`, by Keystone.
    package let url: String
    package let bucket: String
    /// An access key, a v1 user, or the id of an application credential.
    package let user: String
    package let secret: String
    package let region: String?
    /// What new backups are encrypted with.
    package var key: BackupKey?

    /// Throws `BackupError.refused` for a URL or bucket name that cannot be used.
    package init(api: API, url: String, bucket: String, user: String, secret: String, region: String?) throws {
        guard let parsed = HTTPURL(url), parsed.query == nil else {
            throw BackupError.refused("The endpoint must be an http or https URL without credentials or a query.")
        }
        guard (1...63).contains(bucket.utf8.count), bucket.first != ".",
            bucket.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) })
        else { throw BackupError.refused("A bucket name has 1 to 63 letters, digits, dots, dashes and underscores.") }
        (self.api, self.bucket, self.user, self.secret, self.region) = (api, bucket, user, secret, region)
        self.url = url.hasSuffix("/") ? String(url.dropLast()) : url
    }

    package init(_ json: JSONValue) throws {
        guard let api = json["api"]?.string.flatMap(API.init(rawValue:)) else {
            throw BackupError.refused("The backup target was added by a later version of Ringfort.")
        }
        try self.init(
            api: api, url: json["url"]?.string ?? "", bucket: json["bucket"]?.string ?? "",
            user: json["user"]?.string ?? "", secret: json["secret"]?.string ?? "", region: json["region"]?.string)
        key = json["key"]?.string.flatMap { BackupKey(text: $0) }
    }

    /// With the secret.
    package var json: JSONValue {
        let fields = [
            ("api", api.rawValue), ("url", url), ("bucket", bucket), ("user", user), ("secret", secret),
            ("region", region), ("key", key?.text),
        ]
        return .object(fields.map { JSONMember($0, $1.map { .string($0) } ?? .null) })
    }

    /// Opens the repository. Nothing is sent yet.
    package func repository() -> any BackupRepository { RemoteRepository(self) }

    /// Writes, lists, reads and deletes a small object, so that a wrong setting shows before the first backup.
    package func verify() throws {
        let (repository, name) = (RemoteRepository(self), "ringfort-check/\(UInt64.random(in: .min ... .max))")
        try repository.put(name, [1])
        let contents = try repository.get(name)
        _ = try repository.list(prefix: "ringfort-check/", after: "")
        try repository.delete(name)
        guard contents == [1] else { throw BackupError.refused("The endpoint did not return what was stored.") }
    }
}
