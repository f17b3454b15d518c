import S3Protocol
import StorageWire

/// The rule for incomplete multipart uploads, and the end of interrupted moves, which are stored as uploads.
extension LifecycleRun {
    /// A move that has been open for longer was interrupted.
    private static let maxMoveSeconds: Int64 = 86_400

    func applyToUploads() async {
        let prefixes = rules.storageClasses.isEmpty ? rules.prefixes(of: .uploads) : [[]]
        let query = ListTable(table: bucket.address(0), limit: Self.pageSize)
        await forEachPage(of: query, under: UploadName.uploads, prefixes: prefixes) { page in
            var incomplete: [(key: [UInt8], id: [UInt8])] = []
            var interrupted: [TableRow] = []
            for row in page.rows {
                if row.storedType?.isMove == true {
                    let date = row.timestamp.seconds + Self.maxMoveSeconds
                    noteDue(at: date)
                    if date < now { interrupted.append(row) }
                } else if let upload = UploadName.decode(row.name),
                    let date = rules.abortion(of: upload.key, begun: row.timestamp.seconds)?.date
                {
                    noteDue(at: date)
                    if date <= now { incomplete.append(upload) }
                }
            }
            await change(incomplete, abort)
            await change(interrupted, abandonMove)
        }
    }

    private func abort(_ upload: (key: [UInt8], id: [UInt8])) async throws(OperationError) {
        guard let plan = plan(for: upload.key), try await confirm(("AbortMultipartUpload", upload.key, nil)) else {
            return
        }
        if try await MultipartUpload(loop, plan, upload.id).abort(now: UInt64(clamping: now)) == .done { countChange() }
    }

    private func abandonMove(_ row: TableRow) async throws(OperationError) {
        guard let (name, id) = UploadName.decode(row.name), allowsMoves, let plan = plan(for: name) else { return }
        try await ObjectMove.abandon(loop, plan, id, begun: row.timestamp, now: UInt64(clamping: now))
    }
}
