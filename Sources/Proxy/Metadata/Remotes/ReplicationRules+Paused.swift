import Access
import S3Protocol

extension ReplicationRules {
    /// The rule that decides on a key: an enabled one, or else a paused one.
    func firstRule(for key: [UInt8], to destination: RemoteDestination) -> Rule? {
        remoteRules(for: key).first { $0.remoteDestination == destination }
            ?? pausedRules(for: key, to: destination).first
    }
}
