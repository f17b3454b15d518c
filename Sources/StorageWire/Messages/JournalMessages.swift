package import Ring

/// One step of a comparison of some partitions that looks only at what two devices have changed.
package struct JournalQuery: Equatable, Sendable {
    package static let maxCells = 16_384
    /// In the reply to a sketch.
    package static let maxChangedKeys = 65_536
    /// In one lookup, for each of which a hard disk may have to seek.
    package static let maxLookups = 512

    package enum Step: Equatable, Sendable {
        /// Asks for the digests, and for the changes since a cursor to be kept for a device. Without a cursor, the one
        /// that this device sent last applies.
        case open(reader: UInt16, cursor: UInt64?)
        /// Asks in which cells the sketch of these changes differs from this one, and which keys have changed there.
        case sketch(Range<UInt64>, cells: [UInt64])
        /// Asks what the device had at a position, under hashes in ascending order. The reply is `versions`.
        case lookUp([PathHash], position: UInt64)
    }

    package var device: UInt16
    package var policy: UInt8
    /// A partition is the upper `partPower` bits of a hash; at most 32.
    package var partPower: UInt8
    /// In ascending order; at most `DigestQuery.maximumPartitions`.
    package var partitions: [UInt32]
    package var step: Step

    package init(device: UInt16, policy: UInt8, partPower: UInt8, partitions: [UInt32], step: Step) {
        self.device = device
        self.policy = policy
        self.partPower = partPower
        self.partitions = partitions
        self.step = step
    }
}

/// The digests of some partitions at a position of a device's journal.
package struct JournalDigests: Equatable, Sendable {
    package var digests: [UInt64]
    package var position: UInt64
    /// Where the changes since the cursor begin; `nil` if it has fallen off the journal.
    package var start: UInt64?

    package init(digests: [UInt64], position: UInt64, start: UInt64?) {
        self.digests = digests
        self.position = position
        self.start = start
    }

    /// The positions of the changes since the cursor.
    package var changes: Range<UInt64>? { start.flatMap { $0 <= position ? $0..<position : nil } }
}
