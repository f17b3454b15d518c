import Glibc
import HTTPClient
package import JSON

/// An S3 bucket, a Swift container or a mounted folder for backups, with its credentials and settings.
package struct RemoteEndpoint: Equatable, Sendable {
    package enum API: String, Sendable {
        case s3, swift, folder
    }

    package let api: API
    /// S3: the endpoint. Swift: where to sign in, by v1 authentication or, if it ends with `/v3`, by Keystone.
    /// A folder: its path.
    package let url: String
    /// For a folder, the id that is stored in it.
    package let bucket: String
    /// An access key, a v1 user, or the id of an application credential.
    package let user: String
    package let secret: String
    package let region: String?
    /// What new backups are encrypted with.
    package var key: BackupKey?
    /// Whether the operator has chosen to do without a key.
    package var isPlainByChoice = false
    package var isReadOnly = false
    /// For how long new backups are locked.
    package var lockSeconds: Int?
    /// Whether backups have ever been locked here, by any cloud.
    package var hasLocks = false
    /// How often all backups are read back. Without it, only samples are.
    package var verifySeconds: Int?
    /// Whether it gets copies of the cloud's database.
    package var takesCloudBackups = true
    /// Whether it gets them even if it has only other clouds' copies.
    package var joinsOtherClouds = false
    /// The clouds whose backups this one has recovered, while it has not been able to record that at the target.
    package var formerOwners: [String] = []
    /// Whether those clouds may still be running.
    package var isForDrill = false

    /// What `lockSeconds` and `verifySeconds` can be.
    package static let periods = 10...(3650 * 86_400)
    private static let maxLockStep = 7 * 86_400
    /// Releases up to 1.0 appended this to the stored `api` of a locked or read-only target.
    private static let guardedSuffix = "/2"

    /// Throws `BackupError.refused` for a URL or bucket name that cannot be used.
    package init(api: API, url: String, bucket: String, user: String, secret: String, region: String?) throws {
        guard api != .folder || url.hasPrefix("/") && url != "/" else {
            throw BackupError.refused("The folder must be an absolute path below /.")
        }
        guard api == .folder || HTTPURL(url).map({ $0.query == nil }) == true else {
            throw BackupError.refused("The endpoint must be an http or https URL without credentials or a query.")
        }
        guard (1...63).contains(bucket.utf8.count), bucket.first != ".",
            bucket.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) })
        else { throw BackupError.refused("A bucket name has 1 to 63 letters, digits, dots, dashes and underscores.") }
        (self.api, self.bucket, self.user, self.secret, self.region) = (api, bucket, user, secret, region)
        self.url = url.hasSuffix("/") ? String(url.dropLast()) : url
    }

    /// A folder that exists. It gets an id if it has none and `mayWrite` is true.
    package static func folder(_ path: String, mayWrite: Bool) throws -> RemoteEndpoint {
        func endpoint(id: String) throws -> RemoteEndpoint {
            try RemoteEndpoint(api: .folder, url: path, bucket: id, user: "", secret: "", region: nil)
        }
        // The path is checked before anything is written there.
        return try endpoint(id: FolderRepository.identify(endpoint(id: "unknown").url, mayWrite: mayWrite))
    }

    package init(_ json: JSONValue) throws {
        do { try self.init(stored: json.read()) } catch let error as InvalidValue {
            throw BackupError.damaged("The settings of the backup target are damaged: \(error).")
        }
    }

    private init(stored object: JSONObject) throws {
        guard let api = API(rawValue: try (object["api"] as String).replacing(Self.guardedSuffix, with: "")) else {
            throw BackupError.refused("The backup target was added by a later version of Ringfort.")
        }
        try self.init(
            api: api, url: object["url"], bucket: object["bucket"], user: object["user"], secret: object["secret"],
            region: object["region"])
        if object.has("key") { key = try object.parse("key") { BackupKey(text: $0) } }
        isPlainByChoice = try object["plain_by_choice", default: false]
        isReadOnly = try object["read_only", default: false]
        hasLocks = try object["has_locks", default: false]
        lockSeconds = try object["lock_seconds"]
        verifySeconds = try object["verify_seconds"]
        takesCloudBackups = try object["cloud_backups", default: true]
        joinsOtherClouds = try object["joins_other_clouds", default: false]
        formerOwners = try object["former_owners", default: []]
        isForDrill = try object["drill", default: false]
    }

    /// With the secret.
    package var json: JSONValue {
        JSONValue(fields: [
            "api": api.rawValue, "url": url, "bucket": bucket, "user": user, "secret": secret, "region": region,
            "key": key?.text, "read_only": isReadOnly, "has_locks": hasLocks, "lock_seconds": lockSeconds,
            "verify_seconds": verifySeconds, "cloud_backups": takesCloudBackups, "joins_other_clouds": joinsOtherClouds,
            "former_owners": formerOwners, "drill": isForDrill, "plain_by_choice": isPlainByChoice,
        ])
    }

    /// Whether both name the same bucket or folder.
    package func hasAddress(of other: RemoteEndpoint) -> Bool { (url, bucket) == (other.url, other.bucket) }

    /// Until when a backup that is complete at `now` is locked, in seconds since 1970.
    ///
    /// The date advances in steps, so that most backups find the chunks that they share locked already.
    package func lockDate(at now: Int64) -> Int64? {
        guard let lockSeconds, !isReadOnly else { return nil }
        let step = Int64(Self.step(of: lockSeconds))
        return ((now + Int64(lockSeconds)) / step + 1) * step
    }

    /// `lockSeconds` with the most that `lockDate` adds.
    package var maxLockSeconds: Int? { lockSeconds.map { $0 + Self.step(of: $0) } }

    private static func step(of lockSeconds: Int) -> Int { max(1, min(lockSeconds / 4, maxLockStep)) }

    /// Opens the repository. Nothing is sent yet.
    package func repository() -> any BackupRepository {
        let base = hasLocks ? LockedRepository(remote: RemoteRepository(self)) : currentObjects
        return isReadOnly ? ReadOnlyRepository(base: base) : base
    }

    private var currentObjects: any BackupRepository {
        api == .folder ? FolderRepository(folder: MountedFolder(path: url), id: bucket) : RemoteRepository(self)
    }

    private var locks: ObjectLocks { ObjectLocks(versions: ObjectVersions(remote: RemoteRepository(self))) }

    /// Sets `hasLocks`. Throws if backups are to be locked, and the bucket cannot do that.
    package mutating func discoverLocks(warn: (String) -> Void) throws {
        guard api == .s3 || lockSeconds == nil else {
            throw BackupError.refused("Only an S3 bucket can lock backups. Give --lock off.")
        }
        if lockSeconds != nil, !isReadOnly { try locks.requireSupport() }
        do {
            hasLocks = try api == .s3 && (hasLocks || lockSeconds != nil || locks.areInUse())
        } catch BackupError.refused {
            warn(
                "The bucket does not list its versions. If it has locked backups, grant s3:ListBucketVersions and add "
                    + "the target again, or those behind delete markers are not found.")
        }
    }

    /// Locks one small object, so that a missing permission shows before the first backup.
    package func verifyLocking() throws {
        guard let lockSeconds, !isReadOnly else { return }
        try locks.declareUse(until: Int64(time(nil) + min(lockSeconds, 3600)))
    }

    /// Throws if the target is unreachable, has been emptied, or can no longer lock backups. It only reads.
    package func probe() throws {
        guard try EncryptedRepository.exists(in: repository()) || key == nil else {
            throw BackupError.damaged("The backup target has lost the object encrypted/key-check.")
        }
        if lockSeconds != nil, !isReadOnly { try locks.requireSupport() }
    }

    /// Writes, lists, reads and deletes a small object, so that a wrong setting shows before the first backup. A
    /// read-only target is only listed.
    package func verify() throws {
        let repository = currentObjects
        guard !isReadOnly else {
            _ = try repository.list(prefix: "ringfort-check/", after: "")
            return
        }
        let name = "ringfort-check/\(UInt64.random(in: .min ... .max))"
        try repository.put(name, [1])
        let contents = try repository.get(name)
        _ = try repository.list(prefix: "ringfort-check/", after: "")
        try repository.delete(name)
        guard contents == [1] else { throw BackupError.refused("The endpoint did not return what was stored.") }
    }
}
