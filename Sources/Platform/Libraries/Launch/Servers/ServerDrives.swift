import JSON
import PlatformKit
import ServiceAPI

/// `ringfort server attach` and `detach`.
package struct ServerDrives {
    private let session: CloudSession
    private let log: ProgressLog
    private let server: ServerView

    package init(of server: String, _ session: CloudSession, log: ProgressLog) throws {
        self.session = session
        self.log = log
        self.server = try session.server(server)
    }

    /// Attaches a new volume with the contents of an image. A repeated call continues with the same volume.
    ///
    /// - Parameters:
    ///   - source: an image's name or id, a file or a URL.
    ///   - size: in GiB; by default the image's.
    package func attach(volume name: String, of source: String, size: Int?) throws -> CommandResult {
        guard !UUIDText.isOne(name) else {
            throw LaunchError("--image creates a volume, so it needs a name, not an id")
        }
        let image = try ImageChoice(source, session, log: log).image(session, log: log)
        let existing = try volumes(named: name)
        guard existing.count <= 1, existing.allSatisfy({ $0.imageID == image.id && $0.size == size ?? $0.size }) else {
            throw LaunchError("a volume named \(name) exists, of another image or size")
        }
        guard let earlier = existing.first?.id else {
            let id = try createVolume(named: name, size: size ?? image.neededGibibytes, copying: ImageID(image.id))
            return try attach(id, asCD: false)
        }
        _ = try session.wait { () -> Bool? in
            try session.get(VolumeView.self, .volume, "/volumes/\(earlier)").condition == .busy ? nil : true
        }
        return try attach(earlier, asCD: false)
    }

    /// - Parameter size: in GiB; creates the volume if the project has none of that name.
    package func attach(volume name: String, size: Int?) throws -> CommandResult {
        if let size {
            guard !UUIDText.isOne(name) else {
                throw LaunchError("--size creates a volume, so it needs a name, not an id")
            }
            let existing = try volumes(named: name)
            if let other = existing.first(where: { $0.size != size }) {
                throw LaunchError("the volume \(name) exists, with \(other.size) GiB; leave out --size")
            }
            if existing.isEmpty { _ = try createVolume(named: name, size: size) }
        }
        return try attach(session.volumeID(name, in: session.scope(of: server.projectID)), asCD: false)
    }

    /// Puts a copy of an ISO image into a CD drive. The copy is deleted with the server.
    ///
    /// - Parameter source: an image's name or id, a file or a URL.
    package func attach(cd source: String) throws -> CommandResult {
        let choice = try ImageChoice(source, session, log: log)
        guard choice.isISO else { throw LaunchError("\(choice.name) is not an ISO image") }
        let image = try choice.image(session, log: log)
        if let earlier = try volumes(named: image.title).first(where: { $0.isCD(of: server) && $0.imageID == image.id })
        {
            return try attach(earlier.id, asCD: true)
        }
        let id = try createVolume(
            named: image.title, size: image.neededGibibytes, copying: ImageID(image.id), isCD: true)
        do {
            try session.submit(.volume, "POST", "/volumes/\(id)/action", ReadOnlyVolumeRequest { $0.readonly = true })
            return try attach(id, asCD: true)
        } catch {
            _ = try? session.send(.volume, "DELETE", "/volumes/\(id)")
            throw error
        }
    }

    /// A volume is kept. The copy that `attach(cd:)` has made is deleted.
    ///
    /// - Parameter wanted: a name, an id or a device.
    package func detach(_ wanted: String, isCD: Bool) throws -> CommandResult {
        let candidates = try session.drives(of: server).filter { ($0.kind != .volume) == isCD }
        let file = wanted.split(separator: "/").last.map(String.init)
        let found = candidates.filter { $0.isCalled(wanted) || isCD && file == $0.name + ".iso" }
        guard let drive = found.first, found.count == 1 else {
            let all = candidates.isEmpty ? "none" : candidates.map(\.description).joined(separator: ", ")
            let amount = found.isEmpty ? "no" : "more than one"
            throw LaunchError("\(server.name) has \(amount) \(isCD ? "CD" : "volume") \(wanted); it has \(all)")
        }
        let collection = drive.kind == .cdrom ? "cdroms" : "os-volume_attachments"
        let path = "/servers/\(server.id)/\(collection)/\(drive.id)"
        try session.awaitAction(on: server.id, id: session.requestID(.compute, "DELETE", path, .none))
        if drive.kind == .iso { try session.send(.volume, "DELETE", "/volumes/\(drive.id)") }
        return CommandResult(drive.stored, "\(drive.name) is detached from \(server.name).")
    }

    private func attach(_ id: VolumeID, asCD: Bool) throws -> CommandResult {
        let isAttached = server.volumes.contains { $0.id == id }
        if !isAttached, asCD {
            var request = InsertCDRequest()
            request.volumeID = id
            request.deleteOnTermination = true
            try session.perform(request, at: "cdroms", on: server.id)
        } else if !isAttached {
            let request = AttachServerVolumeRequest { $0.volumeID = id }
            try session.perform(request, at: "os-volume_attachments", on: server.id)
        }
        guard let drive = try session.drives(of: server).first(where: { $0.id == id }) else {
            throw LaunchError("the volume \(id) was detached again")
        }
        return CommandResult(drive.stored, "\(server.name) has \(asCD ? "the CD \(drive.name)" : drive.description).")
    }

    private func volumes(named name: String) throws -> [VolumeView] {
        try session.volumes(named: name, in: session.scope(of: server.projectID)).filter { $0.status != .deleting }
    }

    /// Returns its id, once it is available.
    private func createVolume(named name: String, size: Int, copying image: ImageID? = nil, isCD: Bool = false) throws
        -> VolumeID
    {
        guard server.projectID == session.project else {
            throw LaunchError(
                "\(server.name) is\(try session.mention(server.projectID)), but a new volume would belong to yours; "
                    + "sign in to that project, or attach one of its volumes")
        }
        log.step("Creating the volume \(name)")
        var request = NewVolume(name: name, size: size)
        request.imageID = image
        if isCD { request.metadata = [Drive.copyKey: server.id.text] }
        let id = try session.submit(.volume, "POST", "/volumes", request).view(VolumeView.self).id
        _ = try session.awaitVolume(id)
        return id
    }
}
