internal import Synchronization

/// Files of blobs that nobody needs any more, for blobs to come (decision 0024).
extension BlobFiles {
    /// Bytes that may wait.
    var spareLimit: Int64 { spares.withLock { $0.limit } }

    /// The file of a blob is not to be kept when the blob is over.
    func distrust(_ id: UInt64) { spares.withLock { $0.distrust(id) } }

    /// Keeps the file of a blob that nobody needs any more, under a number that no record has ever named; false when it is to be removed. One
    /// thread does this.
    func keep(_ id: UInt64) -> Bool {
        recentlyRead.remove(id)
        // Where nobody can tell whether a file is open elsewhere, none could ever be written again.
        guard !spares.withLock({ $0.isDistrusted(id) }), let file = try? fileSystem.open(path(id), .readWrite),
            file.isOpenElsewhere != nil, (try? file.linkCount()) == 1, let length = try? file.length(),
            spares.withLock({ $0.isWelcome(length) })
        else { return false }
        let spare = nextNumber()
        do {
            try inFolder(of: spare) { () throws(FileError) in try fileSystem.rename(path(id), to: path(spare)) }
        } catch {
            return false
        }
        // Without a journal both names could be there after a power loss, and the old one would be removed with what is in the file by then.
        guard (try? syncFolder(of: id)) != nil else { return true }
        for displaced in spares.withLock({ $0.add(spare, length: length) }) { retire(displaced, isUsable: false) }
        return true
    }

    /// The number of a file that waits, for who needs its space.
    func takeSpare() -> UInt64? { spares.withLock { $0.takeLast() } }

    /// Removes all files that wait, whatever that costs; whether there were any.
    func removeSpares() -> Bool {
        var hasRemoved = false
        while let id = takeSpare() {
            // A file that stays is swept at the next start.
            if (try? remove(id)) != nil { hasRemoved = true }
        }
        return hasRemoved
    }

    /// A file that waits, for a blob of this length; nil as well when a reader that was there before still holds it.
    func takeSpare(for length: Int64) -> (id: UInt64, file: any File)? {
        guard let id = spares.withLock({ $0.take(for: length) }) else { return nil }
        guard let file = try? fileSystem.open(path(id), .readWrite), file.isOpenElsewhere == false else {
            retire(id)
            return nil
        }
        // A copy may have linked it just before it was kept, and a socket may still be sending its pages.
        guard (try? file.linkCount()) == 1, file.dropCache() else {
            retire(id, isUsable: false)
            return nil
        }
        return (id, file)
    }
}
