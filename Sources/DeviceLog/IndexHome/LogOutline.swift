/// Compares a device's log with an index from another disk. Either may have been restored from a snapshot that was
/// taken while the device was open, which the token does not show.
struct LogOutline {
    private let device: DeviceDirectory
    private let files: SegmentFiles
    private let segments: [UInt32]
    private let longest: SegmentScanner.Longest

    init(_ device: DeviceDirectory, _ configuration: Configuration) throws(DeviceLogError) {
        self.device = device
        longest = configuration.longest
        let files = SegmentFiles(directory: device.log, fileSystem: device.fileSystem, maximumSpares: 0)
        self.files = files
        do { segments = try files.segments().sorted() } catch { throw DeviceLogError(error) }
    }

    var isEmpty: Bool { segments.isEmpty }

    /// Refuses a device whose log is missing, as recovery does, even if its index cannot be read.
    ///
    /// - Parameter state: of the index that the tie vouches for.
    func requireSegments(for state: IndexState?, tie: IndexTie) throws(DeviceLogError) {
        guard isEmpty, tie.hadSegments || state.map({ $0.covered.segment > 0 }) ?? hasBlobs else { return }
        throw .missingLog(device.log)
    }

    private var hasBlobs: Bool {
        let folders = (try? device.fileSystem.list(device.blobs)) ?? []
        return folders.contains { (try? device.fileSystem.list("\(device.blobs)/\($0)"))?.isEmpty == false }
    }

    /// Whether the log reaches the position that the index covers, and has lost no segment since.
    func continues(_ state: IndexState) throws(DeviceLogError) -> Bool {
        let covered = state.covered
        let first = max(covered.segment, 1)
        let later = segments.filter { $0 >= first }
        guard let last = later.last else { return covered.segment == 0 }
        guard Int(last - first) + 1 == later.count else { return false }
        guard covered.segment > 0, covered.offset > UInt32(SegmentHeader.reserved) else { return true }
        do { return try reaches(covered) } catch { throw DeviceLogError(error) }
    }

    private func reaches(_ position: LogPosition) throws(FileError) -> Bool {
        let file = try files.openUncached(position.segment)
        if let seal = try? SegmentSeal.read(position.segment, from: file) { return seal.end >= position.offset }
        // The length says nothing: a segment is filled with zeros in advance.
        let scanner = try SegmentScanner(
            segment: position.segment, file: file, from: UInt32(SegmentHeader.reserved), end: nil, minimumBatch: 0,
            longest: longest)
        while true {
            switch try scanner.next() {
            case .record(let header): if header.end >= position.offset { return true }
            case .damage: continue
            case .end: return false
            }
        }
    }
}
