package import StorageWire

/// Kept records count towards no quota, so that they never refuse a write or a restore. They have a limit of their own.
extension SnapshotSpace {
    /// The bucket's `X-Container-Meta-Quota-Snapshot-Bytes`, and at most its own or its account's quota of bytes.
    package static func limit(of bucket: TableHead, account: TableHead?) -> UInt64? {
        let quotas = Quotas(container: bucket, account: account, policy: "")
        let own = bucket.value(of: "X-Container-Meta-Quota-Snapshot-Bytes")?.decimal
        return [own, quotas.container.bytes, quotas.account.bytes].compactMap { $0 }.min()
    }

    /// Why a bucket can take no further snapshot; `nil` if it can.
    package static func refusal(of bucket: TableHead, account: TableHead?) -> OperationError? {
        let total = UInt64(clamping: SnapshotSpace(of: bucket).total)
        guard let limit = limit(of: bucket, account: account), total > limit else { return nil }
        return OperationError(
            .conflict,
            "The bucket's snapshots hold \(total) bytes, and their limit is \(limit). Delete some, or raise the quota.")
    }
}
