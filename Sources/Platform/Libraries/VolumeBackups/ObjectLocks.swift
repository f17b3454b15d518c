import Encoding
import Glibc
import HTTPClient
import S3Protocol

/// The object locks of an S3 bucket, in compliance mode. Times are seconds since 1970.
package struct ObjectLocks: Sendable {
    let versions: ObjectVersions
    /// Stands before every name.
    var folder = ""

    /// An object by which another cloud knows that it has to look at versions.
    private static let sign = "ringfort-locked"

    /// When the lock on an object's first version ends; `nil` if it has none, or the bucket refuses to tell.
    package func end(of name: String) throws -> Int64? {
        do { return try versions.original(of: folder + name).flatMap(end) } catch BackupError.refused { return nil }
    }

    func isLocked(_ name: String) throws -> Bool { try end(of: name).map { $0 > Int64(time(nil)) } ?? false }

    /// Locks an object's first version at least until then, and returns the date that the bucket reports.
    @discardableResult
    package func extend(_ name: String, until date: Int64) throws -> Int64 {
        guard let version = try versions.original(of: folder + name) else {
            throw BackupError.damaged("The object \(folder + name) of the backup is missing.")
        }
        try extend(version, until: date)
        guard let end = try end(of: version), end >= date else {
            throw BackupError.refused("The backup target has accepted an object lock, but has not kept it.")
        }
        return end
    }

    func end(of version: ObjectVersions.Version) throws -> Int64? {
        let response = try versions.remote.send("GET", version.target("retention"), allowsMissing: true)
        guard let retention = S3ResponseBody(response.body).root, retention.string("Mode") == "COMPLIANCE" else {
            return nil
        }
        return retention.string("RetainUntilDate").flatMap { S3Date.seconds(Retention.zoned(Array($0.utf8))) }
    }

    func extend(_ version: ObjectVersions.Version, until date: Int64) throws {
        let body = """
            <Retention xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Mode>COMPLIANCE</Mode>\
            <RetainUntilDate>\(CivilDate(epochSeconds: date).text)Z</RetainUntilDate></Retention>
            """
        do {
            _ = try versions.remote.send("PUT", version.target("retention"), body: Array(body.utf8))
        } catch BackupError.refused(let reason) {
            // A longer lock cannot be shortened.
            guard let end = try end(of: version), end >= date else {
                throw BackupError.refused("Failed to set an object lock. \(reason)")
            }
        }
    }

    /// Whether any cloud has locked backups in the bucket.
    func areInUse() throws -> Bool {
        try versions.original(of: Self.sign) != nil
    }

    /// Makes `areInUse` true at least until then.
    func declareUse(until date: Int64) throws {
        if try !areInUse() { try versions.remote.put(Self.sign, [1]) }
        try ObjectLocks(versions: versions).extend(Self.sign, until: date)
    }

    /// Throws unless the bucket is set up for these locks.
    func requireSupport() throws {
        let settings = try S3ResponseBody(versions.remote.send("GET", "?object-lock=", allowsMissing: true).body).root
        guard let settings, settings.string("ObjectLockEnabled") == "Enabled" else {
            throw BackupError.refused("The bucket does not have object lock enabled.")
        }
        guard settings.child("Rule")?.child("DefaultRetention")?.string("Mode") != "GOVERNANCE" else {
            throw BackupError.refused("The bucket has a default retention in governance mode. Remove it.")
        }
    }
}
