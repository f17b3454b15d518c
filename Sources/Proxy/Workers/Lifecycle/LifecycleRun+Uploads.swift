import S3Protocol
import StorageWire

/// The rule for incomplete multipart uploads, and the end of interrupted moves, which are stored as uploads.
extension LifecycleRun {
    /// A move that has been open for longer was interrupted.
    private static let maxMoveSeconds: Int64 = 86_400

    func applyToUploads() async {
        guard rules.hasUploads || !rules.storageClasses.isEmpty else { return }
        let query = ListTable(table: bucket.address(0), limit: Self.pageSize, prefix: UploadName.uploads)
        await forEachPage(of: query) { page in
            let incomplete = page.rows.compactMap { row -> (key: [UInt8], id: [UInt8])? in
                guard row.storedType?.isMove != true, let upload = UploadName.decode(row.name) else { return nil }
                return rules.abortsUpload(of: upload.key, begun: row.timestamp.seconds, now: now) ? upload : nil
            }
            let interrupted = page.rows.filter {
                $0.storedType?.isMove == true && $0.timestamp.seconds + Self.maxMoveSeconds < now
            }
            await forEach(incomplete, abort)
            await forEach(interrupted, abandonMove)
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
