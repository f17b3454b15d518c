package import JSON
import Login
import PlatformKit

/// The image service's catalog of distributions' images.
package struct CatalogClient {
    /// An image of the catalog, and whether the project has it.
    package struct Entry: Decodable {
        package enum Status: String, Decodable {
            case notPulled = "not_pulled"
            case pulling, active, failed
        }

        package let name: String
        package let title: String
        package let osAdminUser: String
        package let status: Status
        package let imageID: String?
        package let error: String?
        let pullingImageID: String?
        let bytes: Int64?
        let totalBytes: Int64?
        /// Only in the response to a pull.
        let upToDate: Bool?
    }

    private let session: CloudSession

    package init(_ session: CloudSession) { self.session = session }

    /// The catalog as the service sends it.
    package func document() throws -> JSONValue { try session.send(.image, "GET", "/v2/catalog") }

    package func entries() throws -> [Entry] { try session.list(.image, "/v2/catalog", "catalog") }

    /// Downloads the current build unless the project has it, and waits for the image. Joins a pull that is under way.
    ///
    /// - Returns: the id of the image, and whether it had to be downloaded.
    package func pull(_ name: String, log: ProgressLog) throws -> (image: String, isNew: Bool) {
        let path = "/v2/catalog/\(RequestTarget.encoded(name))"
        let started: Entry = try session.send(.image, "POST", path + "/pull").decoded()
        if started.status == .active, let image = started.imageID { return (image, started.upToDate != true) }
        guard let id = started.pullingImageID else { throw Self.failure(of: started) }
        log.step("Pulling \(started.title)")
        defer { log.clear() }
        let ended = try waitFor(until: .now + CloudSession.importTimeout) { () -> Entry? in
            let entry: Entry = try session.send(.image, "GET", path).decoded()
            guard entry.pullingImageID == id else { return entry }
            if let bytes = entry.bytes { log.transfer(bytes, of: entry.totalBytes) }
            return nil
        }
        guard let ended else { throw LaunchError("the pull of \(name) has not ended within a day") }
        do {
            let image = try session.image(id)
            guard image.status == "active" else { throw LaunchError("another build of \(name) is being pulled too") }
        } catch let refusal as CloudSession.Refusal where refusal.status == 404 {
            throw Self.failure(of: ended)
        }
        return (id, true)
    }

    private static func failure(of entry: Entry) -> LaunchError {
        LaunchError(entry.error ?? "the image \(entry.name) was deleted during its download")
    }
}
