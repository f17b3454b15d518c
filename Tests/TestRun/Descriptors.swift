import Glibc

/// A duplicate of the descriptor with which this process has a file open.
package func copyOfDescriptor(of path: String) -> Int32? {
    var (file, open) = (stat(), stat())
    guard stat(path, &file) == 0 else { return nil }
    let found = (0..<getdtablesize()).first {
        fstat($0, &open) == 0 && (open.st_dev, open.st_ino) == (file.st_dev, file.st_ino)
    }
    return found.map { dup($0) }
}
