package import NIOCore

/// Times and sizes that bound the work of the proxy.
package struct StoreLimits: Sendable {
    /// A body of at most this travels in one message and is packed into the log.
    package var inlineBody = 256 << 10
    /// With erasure coding, a body of at most this is replicated: its fragments would be too small to pay.
    package var largestReplicatedBody = 64 << 10
    /// Bytes that a stripe has in each fragment: the block that one checksum covers on a device.
    package var stripeUnit = 256 << 10
    /// How long after the commit of its fragments an object's record may still be sent.
    package var recordWindow = TimeAmount.minutes(2)
    /// Bytes of one upload that are received and not yet taken by the replicas; past it the client is not read.
    package var uploadWindow = 2 << 20
    /// The windows of all uploads of an event loop share this, down to a piece and a half each.
    package var uploadMemory = 24 << 20
    /// Bytes that go to the replicas at once; what a device writes at once. At most half of the window.
    package var uploadPiece = 512 << 10
    /// A replica that takes nothing for so long, while the others have all there is, is left out of the upload.
    package var uploadStall = TimeAmount.seconds(2)
    /// Bytes of one download that are asked for ahead of the client.
    package var downloadWindow = 1 << 20
    /// What the windows of an event loop's uploads and downloads may grow by, together, when nodes are far.
    package var farWindowMemory = 32 << 20
    /// For a small write to be durable.
    package var writeTimeout = TimeAmount.seconds(10)
    /// For the commit of a large upload, whose bytes have to reach the disk first.
    package var commitTimeout = TimeAmount.seconds(60)
    package var readTimeout = TimeAmount.seconds(5)
    /// How often deadlines of calls are looked at while there are any.
    package var sweepInterval = TimeAmount.milliseconds(100)
    /// How often reads that wait for a late replica are looked at.
    package var patienceInterval = TimeAmount.milliseconds(10)
    /// Rounds of a write that keeps meeting newer timestamps.
    package var maximumWriteRounds = 32
    /// Handlers' tasks that an event loop keeps for reuse, which saves allocating a task and its stack for each request.
    /// They never end, so this is only for a loop that lives as long as the process.
    package let idleTasks: Int

    package init(idleTasks: Int = 0) { self.idleTasks = idleTasks }
}
