import S3Protocol
import StorageWire

/// What policies forbid container sync to send. It reads on behalf of the account's owners, who configure it.
struct SyncDenials {
    private let denials: PolicyDenials
    private let isEncrypted: Bool

    init(_ head: TableHead, to destination: SyncDestination, subjects: PolicySubjects, now: Timestamp) {
        let owners = subjects.keyHolders(of: head.account, now: UInt64(clamping: now.seconds))
        denials = PolicyDenials(owners, in: head, policy: head.bucketPolicy, now: now)
        isEncrypted = destination.url.isEncrypted
    }

    /// There is no client, so the only condition key of a request is `aws:SecureTransport`, of the destination.
    func denies(_ action: String, of object: ObjectHead? = nil) -> Bool {
        guard !denials.isEmpty else { return false }
        return denials.denies(action, key: object?.object, tags: object?.tagSet) { [isEncrypted] key in
            key == "aws:securetransport" ? Array("\(isEncrypted)".utf8) : nil
        }
    }
}
