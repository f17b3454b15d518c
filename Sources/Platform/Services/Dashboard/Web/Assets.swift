import Cryptography
import Daemon
import DashboardAssets
import Mustache
import PlatformKit
import Tar

/// The templates, panel definitions and browser files inside the program.
struct Assets: Sendable {
    private(set) var panelFiles: [(path: String, text: String)] = []
    private var templates = MustacheLibrary()
    private var files: [String: [UInt8]] = [:]
    /// Changes with the browser files. Addresses that carry it are cached for good.
    private let version: String

    private static let types = ["css": "text/css", "js": "text/javascript", "svg": "image/svg+xml"]

    init(directory: String?) throws {
        var count = 0
        let start = dashboard_assets(&count)
        let all: [(path: String, text: String)] = try UnsafeBufferPointer(start: start, count: count).map { asset in
            let path = String(cString: asset.path)
            let edited = try directory.flatMap { try AtomicFile.read("\($0)/\(path)", limit: 1 << 20) }
            return (path, edited.map { String(decoding: $0, as: UTF8.self) } ?? String(cString: asset.text))
        }
        let digest = KeyedDigest.sha256.code(of: all.flatMap { $0.text.utf8 }, key: [0])
        version = String(hex: Array(digest.prefix(6)))
        try unpack(dashboard_novnc_archive, into: "novnc/")
        try unpack(dashboard_xterm_archive, into: "xterm/")
        for (path, text) in all {
            if path.hasPrefix("templates/") {
                // Mustache would repeat the indentation inside users' text. `View` does the escaping.
                let lines = text.split(separator: "\n").map { $0.drop { $0 == " " } }.joined(separator: "\n")
                let linked = lines.replacing("@icons", with: "\(Address.root)static/icons.svg?v=@version")
                let source = "{{%CONTENT_TYPE:TEXT}}" + linked.replacing("@version", with: version)
                try templates.register(source, named: String(path.dropFirst("templates/".count).prefix { $0 != "." }))
            } else if path.hasPrefix("panels/") {
                panelFiles.append((path, text))
            } else {
                files[path] = Array(text.utf8)
            }
        }
    }

    func render(_ template: String, _ view: View, status: UInt16 = 200) throws -> WebResponse {
        guard let html = templates.render(view, withTemplate: template) else {
            throw DefinitionError("there is no template \(template)")
        }
        return WebResponse(status: status, body: Array(html.utf8))
    }

    func file(for request: WebRequest) -> WebResponse? {
        guard let bytes = files[request.name] else { return nil }
        let type = request.name.split(separator: ".").last.flatMap { Self.types[String($0)] } ?? "text/plain"
        let caching = request.query["v"] == version ? "max-age=31536000, immutable" : "max-age=300"
        return WebResponse(type: "\(type); charset=utf-8", body: bytes, caching: caching, operation: "GET file")
    }

    /// Adds the regular files of an embedded tar archive.
    private mutating func unpack(_ archive: (UnsafeMutablePointer<Int>) -> UnsafePointer<UInt8>, into folder: String)
        throws
    {
        var size = 0
        let start = archive(&size)
        for (name, bytes) in try TarReader.files(in: UnsafeBufferPointer(start: start, count: size)) {
            files[folder + name] = bytes
        }
    }
}
