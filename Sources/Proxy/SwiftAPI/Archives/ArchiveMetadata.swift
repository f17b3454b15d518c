import Proxy
import Tar

/// The extended attributes of archived files that become headers of their objects.
enum ArchiveMetadata {
    private static let prefix = "user.meta."

    static func headerName(of attribute: Substring) -> [UInt8]? {
        if attribute == "user.mime_type" { return Array("Content-Type".utf8) }
        guard attribute.hasPrefix(prefix) else { return nil }
        return MetadataName.canonical("X-Object-Meta-\(attribute.dropFirst(prefix.count))".utf8)
    }
}

extension TarReader.File {
    /// The attributes that `ArchiveMetadata` named.
    var headers: [MetadataItem] { attributes.map { MetadataItem(name: $0.name, value: $0.value) } }
}
