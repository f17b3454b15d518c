extension DeviceStatus {
    /// Whether its disk hangs, crawls or returns errors.
    package var isSick: Bool { ["hung", "slow", "failing"].contains(state) }

    /// Whether it can take writes in good time, given space.
    package var isWorking: Bool { !isSick && state != "read-only" }
}
