/// The media types of common files.
package enum MediaTypes {
    private static let office = "application/vnd.openxmlformats-officedocument."
    private static let openDocument = "application/vnd.oasis.opendocument."

    /// By the file name's extension, in lower case and without the period.
    package static let byExtension: [String: String] = [
        "7z": "application/x-7z-compressed", "aac": "audio/aac", "ai": "application/postscript", "aif": "audio/x-aiff",
        "aiff": "audio/x-aiff", "apk": "application/vnd.android.package-archive", "apng": "image/apng",
        "atom": "application/atom+xml", "avi": "video/x-msvideo", "avif": "image/avif",
        "bin": "application/octet-stream", "bmp": "image/bmp", "bz": "application/x-bzip", "bz2": "application/x-bzip2",
        "c": "text/x-csrc", "cc": "text/x-c++src", "cjs": "text/javascript", "cpio": "application/x-cpio",
        "cpp": "text/x-c++src", "css": "text/css", "csv": "text/csv", "deb": "application/vnd.debian.binary-package",
        "doc": "application/msword", "docx": "\(office)wordprocessingml.document", "dvi": "application/x-dvi",
        "eml": "message/rfc822", "eot": "application/vnd.ms-fontobject", "eps": "application/postscript",
        "epub": "application/epub+zip", "exe": "application/x-msdos-program", "flac": "audio/flac",
        "flv": "video/x-flv", "geojson": "application/geo+json", "gif": "image/gif", "glb": "model/gltf-binary",
        "gltf": "model/gltf+json", "gz": "application/gzip", "h": "text/x-chdr", "h5": "application/x-hdf5",
        "hdf": "application/x-hdf", "heic": "image/heic", "heif": "image/heif", "htm": "text/html", "html": "text/html",
        "ico": "image/vnd.microsoft.icon", "ics": "text/calendar", "iso": "application/x-iso9660-image",
        "jar": "application/java-archive", "java": "text/x-java", "jpe": "image/jpeg", "jpeg": "image/jpeg",
        "jpg": "image/jpeg", "js": "text/javascript", "json": "application/json", "jsonld": "application/ld+json",
        "jxl": "image/jxl", "latex": "application/x-latex", "log": "text/plain",
        "m3u8": "application/vnd.apple.mpegurl", "m4a": "audio/mp4", "m4s": "video/iso.segment", "m4v": "video/mp4",
        "map": "application/json", "md": "text/markdown", "mid": "audio/midi", "midi": "audio/midi",
        "mjs": "text/javascript", "mkv": "video/x-matroska", "mov": "video/quicktime", "mp3": "audio/mpeg",
        "mp4": "video/mp4", "mpd": "application/dash+xml", "mpeg": "video/mpeg", "mpg": "video/mpeg",
        "odp": "\(openDocument)presentation", "ods": "\(openDocument)spreadsheet", "odt": "\(openDocument)text",
        "oga": "audio/ogg", "ogg": "audio/ogg", "ogv": "video/ogg", "opus": "audio/ogg", "otf": "font/otf",
        "parquet": "application/vnd.apache.parquet", "pdf": "application/pdf", "pem": "application/x-pem-file",
        "png": "image/png", "ppt": "application/vnd.ms-powerpoint", "pptx": "\(office)presentationml.presentation",
        "ps": "application/postscript", "psd": "image/vnd.adobe.photoshop", "py": "text/x-python",
        "rar": "application/vnd.rar", "rpm": "application/x-rpm", "rss": "application/rss+xml",
        "rtf": "application/rtf", "sh": "application/x-sh", "sql": "application/sql", "svg": "image/svg+xml",
        "swf": "application/x-shockwave-flash", "tar": "application/x-tar", "tex": "application/x-tex",
        "tgz": "application/gzip", "tif": "image/tiff", "tiff": "image/tiff", "toml": "application/toml",
        "ts": "video/mp2t", "tsv": "text/tab-separated-values", "ttf": "font/ttf", "txt": "text/plain",
        "vcf": "text/vcard", "vtt": "text/vtt", "wasm": "application/wasm", "wav": "audio/x-wav", "weba": "audio/webm",
        "webm": "video/webm", "webmanifest": "application/manifest+json", "webp": "image/webp", "wmv": "video/x-ms-wmv",
        "woff": "font/woff", "woff2": "font/woff2", "xhtml": "application/xhtml+xml", "xls": "application/vnd.ms-excel",
        "xlsx": "\(office)spreadsheetml.sheet", "xml": "application/xml", "xsl": "application/xml",
        "xz": "application/x-xz", "yaml": "application/yaml", "yml": "application/yaml", "zip": "application/zip",
        "zst": "application/zstd",
    ]
}
