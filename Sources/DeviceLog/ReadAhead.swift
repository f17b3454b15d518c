internal import NIOCore

/// Brings the records of many objects into the page cache, for a caller that then reads them one by one.
package struct ReadAhead {
    private let log: DeviceLog

    /// Scattered records would otherwise keep a hard disk for seconds.
    private static let timeLimit = TimeAmount.milliseconds(250)

    package init(_ log: DeviceLog) { self.log = log }

    /// Takes objects until their records have so many bytes, and returns how many. Blocks. The reads that follow meet
    /// any error again.
    package func read(_ keys: [ObjectKey], atMost bytes: Int) -> Int {
        var (locations, count, left) = ([RecordLocation](), 0, bytes)
        for key in keys where left > 0 {
            count += 1
            guard let entry = try? log.catalog.object(key), entry.kind == .live else { continue }
            for location in [entry.record, entry.data] where location.length > 0 {
                left -= Int(location.length)
                locations.append(location)
            }
        }
        let isLate = log.scheduler.timer(Self.timeLimit)
        for location in locations.sorted(by: { $0.position < $1.position }) where !isLate() {
            guard let file = try? log.files.file(location.segment) else { continue }
            if log.isRotational {
                // One after the other, so that the head moves only forward.
                _ = try? file.readBuffer(at: Int64(location.offset), count: Int(location.length), mayBlock: true)
            } else {
                file.readAhead(at: Int64(location.offset), count: Int(location.length))
            }
        }
        return count
    }
}
