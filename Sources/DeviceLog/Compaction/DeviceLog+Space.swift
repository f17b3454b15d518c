internal import Logging

/// Keeps the log's own overhead (spare segments and garbage) from filling a device.
extension DeviceLog {
    var gauge: PressureGauge {
        PressureGauge(configuration: configuration, space: space, stream: stream)
    }

    /// Whether a spare segment may be prepared. A new one must still be affordable when it is complete.
    var hasRoomForDraft: Bool {
        let needed = stream.writer.isDrafting ? 0 : Int64(configuration.segmentSize)
        return gauge.canAffordSpare(room: space.room() - needed)
    }

    /// Frees the space of spare segments; from the maintenance thread.
    func removeSpares() {
        do { try stream.writer.removeSpares() } catch {
            logger.warning("Failed to remove a spare segment", metadata: ["errno": "\(error.errno)"])
        }
    }
}

extension Configuration {
    private static let minimumSegmentsPerDevice: Int64 = 256
    static let minimumFittedSegmentSize = 8 << 20

    /// This configuration with segments small enough for a device of `capacity` bytes: the default reserve must hold
    /// what compaction copies out of one segment, and the segment being written cannot be compacted at all.
    func fitted(toCapacity capacity: Int64) -> Configuration {
        var fitted = self
        let wholeMebibytes = (Int(capacity / Self.minimumSegmentsPerDevice) >> 20) << 20
        fitted.segmentSize = min(segmentSize, max(wholeMebibytes, Self.minimumFittedSegmentSize))
        return fitted
    }
}
