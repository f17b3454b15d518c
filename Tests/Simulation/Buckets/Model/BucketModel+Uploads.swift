/// Who may end a multipart upload, and which ones the dialect `minio` must end.
extension BucketModel {
    /// `s3.upload-expiry` is a day and a half, so an upload is due after the calendar has skipped two days.
    static let uploadExpiry = 129_600
    /// How far the nodes' clocks can be apart.
    private static let maxSkew: UInt64 = 3_000_000_000

    /// For a request that has found an upload missing.
    func checkUpload(_ read: BucketCall) -> Violation? {
        guard read.status == 404, read.means == .plain, read.content == nil, let id = read.namedUpload,
            let begin = effective(on: read.key).first(where: { $0.upload == id && $0.action == .beginUpload })
        else { return nil }
        let isEnded = calls.contains { call in
            guard !call.precedes(begin), !read.precedes(call) else { return false }
            switch call.action {
            case .abort(id), .createBucket, .deleteBucket: return true
            case .complete(_, _, id, _): return call.status != 404
            default: return false
            }
        }
        let aborts = rules(for: begin, before: read) {
            $0.kind == .uploads ? time($0.days, daysAfter: begin.began) : .max
        }
        guard !isEnded, aborts.isEmpty, !mayBeIdle(begin, before: read) else { return nil }
        return Violation(kind: .uploadLost, write: begin, read: read)
    }

    private func mayBeIdle(_ begin: BucketCall, before read: BucketCall) -> Bool {
        guard dialects.contains(where: { $0.began <= begin.ended + Self.maxSkew }) else { return false }
        let activity = [begin] + requests(for: begin).filter { $0.isPart && $0.outcome == .done }
        return activity.contains { last in
            let due = time(1, daysAfter: last.began)
            return due <= read.ended && !activity.contains { last.precedes($0) && $0.ended < due }
        }
    }

    /// The beginnings of the uploads that are due by now, unless the bucket has lost its settings.
    var idleUploads: [BucketCall] {
        let hasRule = calls.contains {
            if case .lifecycle(let rule) = $0.action { rule?.kind == .uploads } else { false }
        }
        guard !hasRule, dialects.contains(where: { $0.outcome == .done }) else { return [] }
        return calls.filter { begin in
            guard begin.action == .beginUpload, begin.outcome == .done else { return false }
            return dialects.allSatisfy { $0.ended + Self.maxSkew < begin.began }
                && ([begin] + requests(for: begin)).allSatisfy {
                    $0.content == nil && ($0.isRead || time(1, daysAfter: $0.ended) < .max)
                }
        }
    }

    private var dialects: [BucketCall] { effective(on: "").filter { $0.action == .dialect } }

    private func requests(for begin: BucketCall) -> [BucketCall] { calls.filter { $0.namedUpload == begin.upload } }
}
