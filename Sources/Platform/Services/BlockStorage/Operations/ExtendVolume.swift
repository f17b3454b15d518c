import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Makes a volume larger, and then notifies its server.
struct ExtendVolume: VolumeOperation {
    static let kind = "extend"
    static let subject = OperationSubject.volume("extend volume")

    let header: OperationHeader
    let disk: Disk
    /// In GiB.
    let size: Int

    var disks: [Disk] { [disk] }

    func perform(_ work: DiskWork) throws -> Commit {
        try work.driver(disk).extend(disk.id, to: size.gibibytes)
        return { change in
            var volume = try header.subject(Volume.self, in: change.rows)
            volume.size = size
            try volume.settle(in: change.rows)
            try change.save(volume, event: "resize.end")
        }
    }

    func fail(_ problem: String, _ change: Change) throws { try header.failVolume(as: .errorExtending, change) }

    func laterSteps(_ context: Context) -> [Step] { [Step("notify server") { _ in try notifyServer(context) }] }

    /// Sends Nova's `volume-extended` event, after the new size has been recorded.
    ///
    /// A server that has been deleted or shelved meanwhile gives a 207, and needs nothing more.
    private func notifyServer(_ context: Context) throws {
        let id = VolumeID(header.resourceID)
        let attachments = try context.read { try Volume.find(id, in: $0)?.attachments(in: $0) ?? [] }
        // Any other attachment names a server that its user has chosen, which may be another project's.
        guard let server = attachments.first(where: \.isManaged)?.instanceID else { return }
        do {
            guard let compute = context.configuration.compute() else {
                throw Fault(503, "The compute service is not running.")
            }
            try ComputeClient(compute, as: .service("cinder", in: header.projectID), requestID: header.requestID)
                .report(extended: id, of: server)
        } catch let fault as Fault where fault != .ending {
            throw Fault(
                fault.status, "The volume has its new size, but its server sees that only after a hard reboot.",
                detail: fault.message)
        }
    }
}
