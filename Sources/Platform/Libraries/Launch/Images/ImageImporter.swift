import DiskImages
import JSON
import Login
import PlatformKit

/// Makes an image of a file or a URL, or finds the one that an earlier run has made.
struct ImageImporter {
    let session: CloudSession
    let log: ProgressLog
    let name: String
    /// Identifies the data: a digest of the file, or of the URL and its expected checksum.
    let source: String
    /// The formats and further properties of a new image.
    let properties: [JSONMember]

    private static let sourceProperty = "ringfort_source"

    func upload(_ file: ImageFile) throws -> CloudImage {
        try ensure { try file.upload(to: $0, session, log: log) }
    }

    func download(_ url: String, checksum: ImageChecksum?) throws -> CloudImage {
        try ensure { image in
            let method: JSONValue = [
                "name": "web-download", "uri": .string(url), "checksum": JSONValue(checksum?.description),
            ]
            try session.send(.image, "POST", "/v2/images/\(image)/import", ["method": method])
        }
    }

    /// An image that does not become active is deleted.
    ///
    /// - Parameter fill: starts to give a queued image its data.
    private func ensure(_ fill: (_ image: String) throws -> Void) throws -> CloudImage {
        let earlier: [CloudImage] = try session.list(
            .image, "/v2/images", "images",
            where: ["name": name, "owner": session.project, Self.sourceProperty: source])
        if let image = earlier.first(where: { $0.status == "active" }) { return image }
        let id = try earlier.first { $0.status != "deactivated" }?.id ?? create()
        var image = try settled(id)
        if image.status == "queued" {
            do { try fill(id) } catch {
                // After a conflict, another run is filling it.
                guard (error as? CloudSession.Refusal)?.status == 409 else {
                    _ = try? session.send(.image, "DELETE", "/v2/images/\(id)")
                    throw error
                }
            }
            image = try settled(id)
        }
        guard image.status == "active" else {
            try session.send(.image, "DELETE", "/v2/images/\(id)")
            throw LaunchError(image.osGlanceImportError ?? "the image \(name) has become \(image.status)")
        }
        return image
    }

    private func create() throws -> String {
        let identity = [JSONMember("name", .string(name)), JSONMember(Self.sourceProperty, .string(source))]
        let image: Identified = try session.send(.image, "POST", "/v2/images", .object(identity + properties)).decoded()
        return image.id
    }

    /// Waits while the image is receiving data.
    private func settled(_ id: String) throws -> CloudImage {
        var isAnnounced = false
        defer { log.clear() }
        let image = try waitFor(until: .now + CloudSession.importTimeout) { () -> CloudImage? in
            let image = try session.image(id)
            guard ["saving", "importing"].contains(image.status) else { return image }
            if !isAnnounced { log.step("Importing the image \(name)") }
            isAnnounced = true
            if let bytes = image.osGlanceImportBytes { log.transfer(bytes, of: image.osGlanceImportTotalBytes) }
            return nil
        }
        guard let image else { throw LaunchError("the import of \(name) has not ended within a day") }
        return image
    }
}
