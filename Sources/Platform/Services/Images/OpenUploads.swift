import PlatformKit
import SQL
import Synchronization

/// The uploads that this process is writing. Each is owned through a lease, which tells other nodes to leave it alone.
final class OpenUploads: Sendable {
    private struct Entry {
        let lease: Lease
        /// Objects that may exist in the store.
        var objects = 1
    }

    let leases: Leases
    private let entries = Mutex<[String: Entry]>([:])

    init(_ leases: Leases) { self.leases = leases }

    deinit { leases.close() }

    static func leaseName(_ upload: String) -> String { "upload \(upload)" }

    /// Takes the lease of a new upload. Call `end` afterwards, even if the transaction does not commit.
    func begin(_ upload: String, in rows: SQLConnection) throws {
        guard let lease = try leases.acquire(Self.leaseName(upload), in: rows) else { throw Lease.Lost() }
        entries.withLock { $0[upload] = Entry(lease: lease) }
    }

    /// Releases the lease. Must not be called inside a transaction.
    func end(_ upload: String) { entries.withLock { $0.removeValue(forKey: upload) }?.lease.release() }

    /// Throws `Lease.Lost` if another node has taken the upload for abandoned.
    func check(_ upload: String, in rows: SQLConnection) throws {
        try entries.withLock { $0[upload]?.lease }?.check(in: rows)
    }

    /// The same without asking the database, and so possibly late.
    func check(_ upload: String) throws {
        guard entries.withLock({ $0[upload]?.lease })?.isHeld ?? true else { throw Lease.Lost() }
    }

    func objects(of upload: String) -> Int { entries.withLock { $0[upload]?.objects ?? 1 } }

    func setObjects(_ count: Int, of upload: String) { entries.withLock { $0[upload]?.objects = count } }
}

/// Cleaning up after uploads that did not finish, on this node or on another.
extension ImageData {
    /// Records that an upload has failed: its objects are to be removed, and its image waits for data again.
    ///
    /// Changes nothing if the upload did finish and only the database's reply was lost.
    func discard(_ upload: Upload) {
        // Another node may have cleaned up already, while this one was stalled and before it wrote its last object.
        // The higher count keeps a cleanup that is under way from deleting the row.
        let objects = SQLValue.integer(Int64((uploads?.objects(of: upload.name) ?? 1) + 1))
        note { rows in
            let name = SQLValue.text(upload.name)
            guard try rows.row("SELECT 1 FROM location WHERE upload = ?", [name]) == nil else { return }
            try rows.run(
                "INSERT OR IGNORE INTO leftover (upload, objects, is_due, store) VALUES (?, 0, 1, ?)",
                [name, .integer(Int64(upload.store))])
            try rows.run("UPDATE leftover SET is_due = 1 WHERE upload = ?", [name])
            try rows.run("UPDATE leftover SET objects = ?2 WHERE upload = ?1 AND objects < ?2", [name, objects])
            try Self.requeueImagesWithoutUpload(rows)
        }
    }

    /// Discards the uploads that no live process owns.
    ///
    /// - Parameter always: also look for images that wait in vain if there is no such upload, as a start does.
    func discardAbandonedUploads(always: Bool = false) throws {
        guard let leases = uploads?.leases else { return }
        func abandoned(_ rows: SQLConnection) throws -> [String] {
            try rows.rows("SELECT upload FROM leftover WHERE is_due = 0").compactMap { $0.text("upload") }
                .filter { try !leases.isTaken(OpenUploads.leaseName($0), in: rows) }
        }
        guard try always || !images.database.read(abandoned).isEmpty else { return }
        var taken: [Lease] = []
        defer { for lease in taken { lease.release() } }
        try images.database.write { rows in
            for upload in try abandoned(rows) {
                // Taking the lease fences an owner that is only stalled.
                guard let lease = try leases.acquire(OpenUploads.leaseName(upload), in: rows) else { continue }
                taken.append(lease)
                try rows.run("UPDATE leftover SET is_due = 1 WHERE upload = ?", [.text(upload)])
            }
            try Self.requeueImagesWithoutUpload(rows)
        }
    }

    private static func requeueImagesWithoutUpload(_ rows: SQLConnection) throws {
        try rows.run(
            """
            UPDATE image SET status = 'queued' WHERE status IN ('saving', 'uploading') AND size IS NULL
                AND id NOT IN (SELECT image_id FROM leftover WHERE is_due = 0 AND image_id IS NOT NULL)
            """)
    }
}
