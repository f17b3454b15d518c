import Synchronization

/// Reads single chunks of a backup, in any order and from any thread.
package final class BackupReader: Sendable {
    private let archive: BackupArchive
    private let manifest: BackupManifest
    /// The most recently loaded last.
    private let pages = Mutex<[(number: Int, page: IndexPage)]>([])

    private static let maxPages = 8

    package init(_ manifest: BackupManifest, in archive: BackupArchive) {
        self.archive = archive
        self.manifest = manifest
    }

    /// The verified contents of the disk's MiB with this number. Empty if it has only zeros, or lies outside the disk.
    package func chunk(_ number: Int) throws -> [UInt8] {
        let (pageNumber, slot) = number.quotientAndRemainder(dividingBy: IndexPage.slotCount)
        guard manifest.pages.indices.contains(pageNumber),
            let entry = try page(pageNumber).entries.first(where: { $0.slot == slot })
        else { return [] }
        return try archive.load(entry.hash, at: Int64(number * Chunk.size), of: manifest)
    }

    private func page(_ number: Int) throws -> IndexPage {
        if let known = pages.withLock({ $0.first { $0.number == number } }) { return known.page }
        let page = try archive.page(manifest.pages[number])
        pages.withLock { $0 = $0.filter { $0.number != number }.suffix(Self.maxPages - 1) + [(number, page)] }
        return page
    }
}
