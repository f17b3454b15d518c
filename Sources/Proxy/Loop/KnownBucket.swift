import NIOCore
import StorageWire

/// What an event loop has read of a bucket's snapshots and its base, without a request's admission.
struct KnownBucket {
    /// `nil` if the bucket does not exist.
    let generation: Timestamp?
    let history: BucketHistory?
    let expires: NIODeadline
}
