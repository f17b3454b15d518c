import Daemon
import Glibc
import LocalNode

/// The keys of a bucket, by the names of the directories on MinIO's drives.
struct MinIODrives {
    /// Keys such as `a/b` beside an object `a`, which MinIO serves and never lists.
    private(set) var unlisted: Set<ObjectKey> = []
    /// How many others there are.
    private(set) var listedCount = 0

    private static let metadataFile = "xl.meta"
    /// Ends the name of the directory of a key that ends with a slash.
    private static let folderSuffix = "__XLDIR__"

    init(_ drives: [String], bucket: String) throws {
        try walk(drives.map { "\($0)/\(bucket)" }, key: "", isBelowObject: false)
    }

    /// - Parameter paths: the same directory on each drive that has it.
    private mutating func walk(_ paths: [String], key: String, isBelowObject: Bool) throws {
        var children: [String: [String]] = [:]
        for path in paths {
            do {
                for name in try DirectoryListing.names(in: path) {
                    children[name, default: []].append("\(path)/\(name)")
                }
            } catch {
                // Beside the directories of keys there are the parts of objects, and both may go at any time.
                guard ![ENOTDIR, ENOENT].contains(error.code) else { continue }
                throw CommandError("--source-drive: \(path) cannot be read: \(String(cString: strerror(error.code)))")
            }
        }
        let isObject = children.removeValue(forKey: Self.metadataFile) != nil && !key.isEmpty
        if isObject, isBelowObject {
            unlisted.insert(
                ObjectKey(key.hasSuffix(Self.folderSuffix) ? key.dropLast(Self.folderSuffix.count) + "/" : key))
        } else if isObject {
            listedCount += 1
        }
        for (name, paths) in children {
            try walk(paths, key: key.isEmpty ? name : "\(key)/\(name)", isBelowObject: isBelowObject || isObject)
        }
    }
}
