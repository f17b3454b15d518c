import StorageWire

/// Dates the writes of a linked site's settings so that a client's beats the link's, whatever the nodes' clocks say.
extension TableHead {
    /// In ticks. Less than a request takes, so that a series of changes does not run ahead of the clocks.
    private static let siteStep: UInt64 = 64

    var lastSettingsChange: Timestamp { metadata.reduce(max(put, deleted)) { max($0, $1.timestamp) } }

    /// A client's change of this head is dated after it.
    var siteFloor: Timestamp { Timestamp(ticks: lastSettingsChange.ticks + Self.siteStep) }

    /// - Parameter attempt: from 1.
    func timeOfSiteWrite(attempt: Int) -> Timestamp {
        Timestamp(ticks: lastSettingsChange.ticks + min(UInt64(attempt), Self.siteStep - 1))
    }
}
