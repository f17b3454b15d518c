import Glibc

/// Reads the names in a directory.
package enum DirectoryListing {
    /// The names without `.` and `..`, in no order. Throws rather than return a partial list.
    package static func names(in path: String) throws(FileError) -> [String] {
        guard let directory = opendir(path) else { throw FileError(operation: "open", path: path, code: errno) }
        defer { closedir(directory) }
        var names: [String] = []
        while true {
            // readdir(3) returns NULL both at the end and on an error; only errno tells them apart.
            errno = 0
            guard let entry = readdir(directory) else {
                let code = errno
                guard code == 0 else { throw FileError(operation: "list", path: path, code: code) }
                return names
            }
            let name = withUnsafePointer(to: &entry.pointee.d_name) {
                $0.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
            }
            if name != "." && name != ".." { names.append(name) }
        }
    }
}
