/// Decides from samples whether one guest's QEMU has stopped responding. No I/O.
struct StallWatch {
    enum Activity { case stopped, runnable, waiting }

    private static let maxStop = Duration.seconds(3)
    /// For one command. A long job, such as a save, consists of many short ones.
    private static let maxWait = Duration.seconds(8)
    /// A process that is ready to run may only lack a processor.
    private static let maxRunnableWait = Duration.seconds(60)

    private var stoppedAt: Duration?
    private(set) var isStalled = false

    /// - Parameter monitorWait: how long libvirt has waited for the response to its current command.
    mutating func sample(_ activity: Activity, monitorWait: Duration, at now: Duration) {
        stoppedAt = activity == .stopped ? stoppedAt ?? now : nil
        let limit = activity == .runnable && !isStalled ? Self.maxRunnableWait : Self.maxWait
        isStalled = now - (stoppedAt ?? now) >= Self.maxStop || monitorWait >= limit
    }
}
