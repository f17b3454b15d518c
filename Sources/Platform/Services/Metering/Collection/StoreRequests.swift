import PlatformKit

/// The requests that a project's account has served.
package struct StoreRequests: StoredValue, Equatable {
    package var reads, writes, receivedBytes, sentBytes: Int

    package init(reads: Int, writes: Int, receivedBytes: Int, sentBytes: Int) {
        self.reads = reads
        self.writes = writes
        self.receivedBytes = receivedBytes
        self.sentBytes = sentBytes
    }

    /// Adds further requests.
    package mutating func add(_ other: StoreRequests) {
        reads &+= other.reads
        writes &+= other.writes
        receivedBytes &+= other.receivedBytes
        sentBytes &+= other.sentBytes
    }
}

/// Requests that one node has served within one hour. A sender's batches must arrive in order, and may be repeated.
package struct RequestBatch: StoredValue {
    /// Identifies one run of a node.
    package let sender: String
    /// Rises with each batch of the sender.
    package let number: Int
    /// In hours since 1970.
    package let hour: Int
    package var byProject: [String: StoreRequests] = [:]

    package init(sender: String, number: Int, hour: Int) {
        self.sender = sender
        self.number = number
        self.hour = hour
    }
}
