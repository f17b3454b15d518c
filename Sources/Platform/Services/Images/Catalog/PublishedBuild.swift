import Access
import DiskImages
import PlatformKit

/// The file that a distribution offers for a catalog entry at the moment, and its checksum.
struct PublishedBuild: Sendable {
    let file: String
    let address: String
    let checksum: ImageChecksum

    /// Of a directory index or a checksum file.
    private static let maxDocumentBytes = 4 << 20
    private static let documentTimeout = Duration.seconds(25)

    /// Reads the checksum file, and the directory's index where a file name has a version in it.
    ///
    /// - Throws: a `Fault` with status 502 if the publisher does not have them.
    init(of entry: CatalogEntry, mirror: String?, downloads: any ImageDownloads) throws {
        let directory = entry.directoryURL(mirror: mirror)
        func read(_ name: String) throws -> String {
            let request = ImageDownload(address: directory + name, isFromCatalog: true, timeout: Self.documentTimeout)
            guard let bytes = try downloads.document(request, maxBytes: Self.maxDocumentBytes) else {
                throw Fault(502, "\(request.address) is larger than \(Self.maxDocumentBytes) bytes.")
            }
            return String(decoding: SavedText.utf8(bytes), as: UTF8.self)
        }
        func find(_ pattern: FileNamePattern) throws -> String {
            guard let name = try pattern.literal ?? pattern.newest(among: Self.links(in: read(""))) else {
                throw Fault(502, "The index of \(directory) has no file \(pattern).")
            }
            return name
        }
        let (source, image): (String, String?)
        switch entry.checksums {
        case .list(let pattern):
            image = nil
            source = try find(pattern)
        case .beside(let suffix):
            let name = try find(entry.file)
            image = name
            source = name + suffix
        }
        let checksums = Self.checksums(in: try read(source), unnamed: image)
        guard let file = image ?? entry.file.newest(among: checksums.keys), let checksum = checksums[file] else {
            throw Fault(502, "\(directory + source) has no SHA-256 or SHA-512 checksum for \(entry.file).")
        }
        self.file = file
        self.checksum = checksum
        address = directory + file
    }

    /// The file names that an HTML index links to.
    private static func links(in html: String) -> [String] {
        html.utf8.split { $0 == UInt8(ascii: "\"") || $0 == UInt8(ascii: "'") }.compactMap { quoted in
            quoted.split(separator: UInt8(ascii: "/")).last.map { String(decoding: $0, as: UTF8.self) }
        }
    }

    /// Reads the lines `HEX  NAME` and `HEX *NAME` of GNU tools and `SHA256 (NAME) = HEX` of BSD's. Other lines, such as
    /// comments and the armor of a PGP signature, are skipped.
    ///
    /// - Parameter unnamed: the file that a line with only a checksum is about.
    private static func checksums(in text: String, unnamed: String?) -> [String: ImageChecksum] {
        var checksums: [String: ImageChecksum] = [:]
        for line in text.split(whereSeparator: \.isNewline) {
            let words = line.split(maxSplits: 4, whereSeparator: \.isWhitespace)
            if words.count == 1, let unnamed, let checksum = ImageChecksum(hex: words[0]) {
                checksums[unnamed] = checksum
            } else if words.count == 2, let checksum = ImageChecksum(hex: words[0]) {
                checksums[String(words[1].trimmingPrefix("*").trimmingPrefix("./"))] = checksum
            } else if words.count == 4, let checksum = ImageChecksum("\(words[0]):\(words[3])") {
                checksums[String(words[1].dropFirst().dropLast())] = checksum
            }
        }
        return checksums
    }
}
