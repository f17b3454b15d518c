/// The types of the files that browsers show, so that shared links and websites work.
enum ContentType {
    private static let byExtension = [
        "avif": "image/avif", "css": "text/css", "csv": "text/csv", "gif": "image/gif", "gz": "application/gzip",
        "htm": "text/html", "html": "text/html", "ico": "image/vnd.microsoft.icon", "jpeg": "image/jpeg",
        "jpg": "image/jpeg", "js": "text/javascript", "json": "application/json", "md": "text/markdown",
        "mjs": "text/javascript", "mp3": "audio/mpeg", "mp4": "video/mp4", "ogg": "audio/ogg",
        "pdf": "application/pdf", "png": "image/png", "svg": "image/svg+xml", "txt": "text/plain",
        "wasm": "application/wasm", "webm": "video/webm", "webp": "image/webp", "woff2": "font/woff2",
        "xml": "application/xml", "zip": "application/zip",
    ]

    static func guess(for key: ObjectKey) -> String {
        let suffix = key.bytes.lastIndex(of: UInt8(ascii: ".")).map { key.bytes[($0 + 1)...].text.lowercased() }
        return suffix.flatMap { byExtension[$0] } ?? "application/octet-stream"
    }
}
