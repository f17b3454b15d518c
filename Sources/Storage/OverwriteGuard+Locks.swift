import Daemon
import DeviceLog
import NIOCore
import Proxy
import StorageWire

extension OverwriteGuard {
    /// Keeps a plain write, which reads nothing first, from replacing a locked `null` version in a bucket that has lost
    /// its versioning. Such a version is stored under its key, and got its lock by an update of its metadata.
    static func protectLockedVersions(on logs: [UInt16: DeviceLog], clock: WallClock) {
        for log in logs.values {
            install(on: log) { old, new in
                let now = clock.earliestSeconds
                guard let old = try? ObjectHead(decoding: old), old.object.first != 0,
                    old.isLocked(bypassing: false, now: now), let new = try? ObjectHead(decoding: new)
                else { return false }
                // Before a key points to another version, this one is copied. A transition keeps its lock.
                // A whiteout is a deletion, and those read first.
                return new.currentVersion == nil && !new.label.isWhiteout && !new.isLocked(bypassing: false, now: now)
            }
        }
    }
}
