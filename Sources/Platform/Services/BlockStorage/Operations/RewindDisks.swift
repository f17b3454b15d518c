import PlatformKit
import ServiceAPI

/// Fills a temporary snapshot with what a server's disks held at a past moment.
struct RewindDisks: VolumeOperation {
    static let kind = "rewindDisks"
    static let subject = OperationSubject.restorePoint("rewind server")

    let header: OperationHeader
    /// Microseconds since 1970.
    let time: Int64

    func perform(_ work: DiskWork) throws -> Commit {
        try work.forEachPart(of: work.point()) { part in
            guard let disk = part.origin else { throw Fault.notFound("Disk", part.volumeID) }
            try work.take(part.existingSnapshot(), of: disk, at: time)
        }
        return { try header.settlePoint(as: .available, event: "create", $0) }
    }

    func fail(_ problem: String, _ change: Change) throws {
        try header.settlePoint(as: .error, problem: problem, event: "create", change)
    }
}
