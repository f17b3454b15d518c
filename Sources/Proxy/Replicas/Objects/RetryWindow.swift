import NIOCore

/// The time in which something that others keep coming between is tried again.
///
/// A single attempt may use it all up by waiting for a replica that has just fallen silent, and the next one would not wait for that replica. So after the
/// first slow attempt the time begins anew.
struct RetryWindow {
    private let length: TimeAmount
    private var end: NIODeadline
    private var lastAttempt: NIODeadline
    private var wasRenewed = false

    init(_ length: TimeAmount, from now: NIODeadline) {
        self.length = length
        end = now + length
        lastAttempt = now
    }

    /// Asked after each attempt that has failed.
    mutating func allowsAnother(at now: NIODeadline) -> Bool {
        if !wasRenewed, (now - lastAttempt) * 2 > length {
            wasRenewed = true
            end = now + length
        }
        lastAttempt = now
        return now < end
    }
}
