import JSON
import ServiceAPI
import PlatformKit

/// An operation that makes an image of a server.
protocol ImageOperation: ServerOperation {
    var copy: ImageCopy { get }
}

extension ImageOperation {
    static var inlined: [String] { ["header", "copy"] }

    /// An image that is complete stays, even if the server is deleted before the operation has ended.
    func cleanUp(_ server: Server, _ common: ServerSteps) throws -> ServerStep.Commit? {
        let images = try common.context.images(as: .nova, header.requestID)
        guard try images.find(copy.imageID)?.status != .active else { return nil }
        let volumes = try common.context.volumes(as: header.caller, header.requestID)
        for snapshot in copy.snapshots.values { _ = try? volumes.delete(SnapshotView.self, snapshot) }
        try images.delete(copy.imageID, because: common.problem)
        return nil
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) { server.giveUp(staged: copy.staged) }

    func imageSteps(_ common: ServerSteps, rotation: ServerStep) -> [ServerStep] {
        let discard: ServerStep.Work = { try common.drop($0.disks(among: copy.staged)) }
        let copyDisks = ServerStep("copy disks", common.ordering(.copyDisks(input: input.text))) { server in
            let volumes = try common.context.volumes(as: header.caller, header.requestID)
            for snapshot in copy.snapshots.values { try volumes.delete(SnapshotView.self, snapshot) }
            return try discard(server)
        }
        let upload = ServerStep("upload") { _ in
            try copy.upload(common)
            return nil
        }
        return [
            copyDisks, upload, ServerStep("discard copy", discard).optional, common.releaseDisks, rotation.optional,
            common.finish { server, _ in server.giveUp(staged: copy.staged) },
        ]
    }
}

/// What an image of a server is made of.
struct ImageCopy: StoredValue {
    static let format = "qcow2"

    let imageID: ImageID
    /// The clone of a local root disk.
    let staged: [VolumeID]
    /// For a server that boots from a volume: the ids of the snapshots to take, by volume.
    let snapshots: [VolumeID: SnapshotID]

    /// The image of a server that boots from a volume has no bytes, and names the snapshots in a property.
    fileprivate func upload(_ common: ServerSteps) throws {
        let images = try common.context.images(as: .nova, common.header.requestID)
        let volumes = try common.context.volumes(as: .nova, common.header.requestID)
        // The volume is read first: an upload changes the image before it lets go of the volume.
        let isUploading = try staged.contains { try volumes.find(VolumeView.self, $0)?.status == .uploading }
        guard let status = try images.find(imageID)?.status, [.queued, .active].contains(status) || isUploading
        else {
            let problem = try staged.first.flatMap(volumes.problem(of:))
            throw Fault.conflict("The image was not saved" + (problem.map { ": \($0)" } ?? "."))
        }
        guard isUploading || status == .queued else { return }
        guard let volume = staged.first else { return try images.upload(imageID) { nil } }
        if !isUploading {
            if let problem = try volumes.problem(of: volume) { throw Fault.conflict(problem) }
            try volumes.upload(volume, to: imageID, format: Self.format)
        }
        throw Wait(for: "an image upload", until: Signal(.volume, volume.text))
    }
}
