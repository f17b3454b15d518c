internal import CMinIOStorage
internal import Daemon
internal import Glibc

/// What a bucket holds.
package struct VolumeSurvey: Sendable {
    /// With delete markers.
    package fileprivate(set) var versions = 0
    /// Of all versions, as clients see them.
    package fileprivate(set) var bytes: Int64 = 0
    /// The share of the versions of up to 64 KiB.
    package fileprivate(set) var smallBytes: Int64 = 0
    /// The keys and versions of which the metadata already shows that they cannot be read.
    package fileprivate(set) var unreadable = 0
    /// Changes with the objects and the settings, and not when MinIO only starts, reads or heals.
    package fileprivate(set) var fingerprint = ""
}

/// A hash of a series of values, which notices changes and is no protection against forgery.
struct Fingerprint {
    private var state: UInt64 = 0

    mutating func add(_ bytes: [UInt8]) { state = minio_checksum(bytes, bytes.count, state) }

    mutating func add(_ values: [String: [UInt8]]) {
        for (name, value) in values.sorted(by: { $0.key < $1.key }) { add(name.utf8 + [0] + value) }
    }

    var text: String { String(state, radix: 16) }
}

extension MinIOVolume {
    /// Reads the metadata of all objects in a bucket.
    ///
    /// - Parameter progress: gets the number of versions of each key.
    package func survey(of bucket: String, progress: (Int) throws -> Void = { _ in }) throws -> VolumeSurvey {
        var survey = VolumeSurvey()
        var fingerprint = Fingerprint()
        fingerprint.add((try? settings(of: bucket))?.documents ?? [:])
        var walk = try KeyWalk(bucket, of: self)
        while let stored = walk.next() {
            fingerprint.add(stored.key)
            survey.versions += stored.versions.count
            survey.unreadable += stored.failure == nil ? stored.versions.count { $0.problem != nil } : 1
            for version in stored.versions {
                fingerprint.add(Array("\(version.id) \(version.modified) \(version.size)".utf8))
                fingerprint.add(version.metadata)
                survey.bytes = min(survey.bytes + Int64(version.size), 1 << 60)
                if version.size <= 64 << 10 { survey.smallBytes += Int64(version.size) }
            }
            try progress(stored.versions.count)
        }
        survey.fingerprint = fingerprint.text
        return survey
    }

    /// Changes whenever a MinIO starts on the drives, writes or deletes: all of that passes `.minio.sys/tmp`.
    package func revision() throws(VolumeError) -> String {
        var fingerprint = Fingerprint()
        for revision in drives.map({ Self.revision(of: FilePath($0)) }).sorted() {
            fingerprint.add(Array(revision.utf8))
        }
        return fingerprint.text
    }

    static func revision(of drive: FilePath) -> String {
        ["tmp", "tmp/.trash"].compactMap { (drive / systemBucket / $0).status?.st_mtim }
            .map { "\($0.tv_sec).\($0.tv_nsec)" }.joined(separator: " ")
    }

    /// Throws if a process `minio server` names one of the drives.
    ///
    /// MinIO holds no lock, so one in another container or on another machine shows only in `revision`.
    package func requireStopped() throws(VolumeError) {
        func identity(_ path: FilePath) -> [UInt]? { path.status.map { [UInt($0.st_dev), UInt($0.st_ino)] } }
        let own = drives.compactMap { identity(FilePath($0)) }
        let program = identity(FilePath("/proc/self/exe"))
        var processes: [String] = []
        try? FilePath("/proc").forEachEntry { name, _ in if Int(name.text) != nil { processes.append(name.text) } }
        for id in processes {
            let process = FilePath("/proc") / id
            let line = (try? AtomicFile.read("\(process)/cmdline", limit: 1 << 16)) ?? []
            let words = line.split(separator: 0).map(\.text)
            guard words.first?.split(separator: "/").last?.hasPrefix("minio") == true, words.contains("server"),
                identity(process / "exe") != program
            else { continue }
            for directory in words.dropFirst().flatMap(Self.ends) {
                let base = process / (directory.hasPrefix("/") ? "root" : "cwd")
                // Only its owner can see another process's root.
                let path = base.status == nil ? FilePath(directory) : base / directory
                guard let found = identity(path), own.contains(found) else { continue }
                // Ringfort takes the same command line.
                if DirectoryLock.holder(of: "\(path)/.ringfort") == Int32(id) { break }
                throw VolumeError("a MinIO is running on \(directory), as process \(id). Stop it first")
            }
        }
    }

    /// The first and the last directory of a pattern such as `/mnt/drive{1...4}`.
    private static func ends(of pattern: String) -> [String] {
        let pieces = pattern.split(omittingEmptySubsequences: false) { $0 == "{" || $0 == "}" }
        let ranges = pieces.map { $0.split(separator: "...") }
        return [ranges.compactMap(\.first).joined(), ranges.compactMap(\.last).joined()]
    }
}
