import Proxy

/// A version as a request spells it: `null`, its id, or the id that it had at MinIO.
enum RequestedVersion {
    case own(VersionChoice)
    case source(SourceVersion)

    /// `nil` for what is no version id.
    init?(parsing text: ArraySlice<UInt8>) {
        if text.equals("null") {
            self = .own(.unversioned)
        } else if let id = VersionID(parsing: text) {
            self = .own(.version(id))
        } else if let source = SourceVersion(parsing: text) {
            self = .source(source)
        } else {
            return nil
        }
    }

    /// An unknown UUID is `VersionID.absent` in MinIO's dialect. In Amazon's it is no version id, and gives `nil`.
    func resolved(for key: [UInt8], in bucket: ContainerFacts, _ request: ProxyRequest) async throws -> VersionChoice? {
        switch self {
        case .own(let version): return version
        case .source(let source):
            let id = try await source.find(key, in: bucket, for: request)
            return id.map { .version($0) } ?? (bucket.dialect == .amazon ? nil : .version(.absent))
        }
    }
}
