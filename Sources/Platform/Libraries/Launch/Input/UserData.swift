import Encoding
import Login

/// A file for a new server's cloud-init, which silently ignores what it cannot read.
struct UserData {
    /// What fits into the compute API's 65,535 characters of Base64.
    private static let maxBytes = 49_149
    private static let cloudConfig = "#cloud-config"
    /// How the other formats of cloud-init, cloudbase-init and Ignition begin.
    private static let headers = [
        "#!", "#cloud-", "#include", "#part-handler", "## template:", "content-type:", "mime-version:", "#ps1",
        "rem cmd", "<powershell>", "<script>", "{",
    ]
    private static let gzipHeader: [UInt8] = [0x1F, 0x8B]

    let base64: String

    /// Tells a repeated launch from one with other user data. Short, because the data may hold a password.
    var digest: String { String(ImageChoice.digest(of: base64).prefix(6)) }

    init(path given: String, log: ProgressLog) throws {
        let path = given == "-" ? "/dev/stdin" : given
        var bytes = SavedText.utf8(try InputFile.read(path, limit: Self.maxBytes))
        guard (1...Self.maxBytes).contains(bytes.count) else {
            throw LaunchError("user data takes 1 to \(Self.maxBytes) bytes, but \(path) has \(bytes.count)")
        }
        let content = bytes.drop { [9, 10, 13, 32].contains($0) }
        let firstLine = String(decoding: content.prefix { $0 != 10 }, as: UTF8.self).lowercased()
        if firstLine.hasPrefix(Self.cloudConfig) {
            try InputFile.checkYAML(bytes, from: path)
        } else if firstLine.hasPrefix("#!") {
            // The kernel needs `#!` first, and would take a carriage return for a part of the interpreter's name.
            bytes = Array(content)
            if firstLine.contains("\r") { bytes = bytes.replacing([13, 10], with: [10]).replacing([13], with: [10]) }
        } else if !bytes.starts(with: Self.gzipHeader), !Self.headers.contains(where: { firstLine.hasPrefix($0) }) {
            log.step("Warning: cloud-init will ignore \(path), which begins with neither #cloud-config nor #!")
        }
        base64 = String(decoding: ByteText.base64(bytes), as: UTF8.self)
    }
}
