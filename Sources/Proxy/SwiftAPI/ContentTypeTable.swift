import Access
import Proxy

/// Content types by file name extension, for objects that come without one.
enum ContentTypeTable {
    /// The type that the name suggests, or `application/octet-stream`. The extension of a compression is seen
    /// through, so that `a.tar.gz` is a tar archive, as Python's `mimetypes` has it.
    static func guess(_ name: [UInt8]) -> [UInt8] {
        var rest = name[...]
        if let slash = rest.lastIndex(of: UInt8(ascii: "/")) { rest = rest[(slash + 1)...] }
        guard var suffix = takeExtension(&rest) else { return unknown }
        if tarSuffixes.contains(suffix) { return Array("application/x-tar".utf8) }
        if encodings.contains(suffix) {
            guard let inner = takeExtension(&rest) else { return unknown }
            suffix = inner
        }
        return MediaTypes.byExtension[suffix].map { Array($0.utf8) } ?? unknown
    }

    private static let unknown = Array("application/octet-stream".utf8)
    private static let longestExtension = 12

    private static func takeExtension(_ name: inout ArraySlice<UInt8>) -> String? {
        // A leading period makes a hidden file, not an extension.
        guard let dot = name.lastIndex(of: UInt8(ascii: ".")), dot > name.startIndex,
            name.endIndex - dot - 1 <= longestExtension
        else { return nil }
        defer { name = name[..<dot] }
        return String(decoding: name[(dot + 1)...].map(ASCII.lower), as: UTF8.self)
    }

    private static let encodings: Set<String> = ["gz", "bz2", "xz", "z", "br"]
    private static let tarSuffixes: Set<String> = ["tgz", "taz", "tz", "tbz2", "txz"]
}
