/// The words after `minio`. Its options may come anywhere, with one dash or two.
struct MinIOCommandLine {
    /// By their long names.
    private(set) var options: [String: String] = [:]
    /// As they were typed, without the word `server`.
    private(set) var volumes: [String] = []

    private static let shortNames = ["S": "certs-dir", "C": "config-dir"]
    private static let withValues = ["address", "console-address", "certs-dir", "config-dir"]
    private static let flags = ["quiet", "json", "anonymous", "compat", "no-compat"]
    private static let usage = "run `minio server DIRECTORY`"

    init(_ words: [String]) throws {
        var rest = words[...]
        while let word = rest.popFirst() {
            guard word.hasPrefix("-") else {
                volumes.append(word)
                continue
            }
            let parts = word.drop { $0 == "-" }.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let name = Self.shortNames[String(parts[0])] ?? String(parts[0])
            let attached = parts.count > 1 ? String(parts[1]) : nil
            if Self.flags.contains(name) {
                options[name] = attached == "false" ? nil : "true"
            } else if Self.withValues.contains(name) {
                guard let value = attached ?? rest.popFirst() else { throw CommandError("--\(name) needs a value") }
                options[name] = value.isEmpty ? nil : value
            } else {
                throw CommandError(
                    "the option \("--\(name)".debugDescription) is not supported: remove it. Give an option of "
                        + "`ringfort up` as a variable, such as RINGFORT_RECOVERY_KEY_FILE for --recovery-key-file")
            }
        }
        guard volumes.first == "server" else {
            throw CommandError("of MinIO's commands, only `server` is supported: \(Self.usage)")
        }
        volumes.removeFirst()
    }

    static let maxFolders = 256
    static let severalServers = CommandError(
        "MinIO's list of several servers is not supported. For a cluster, use Ringfort's Compose file or "
            + "`ringfort up --peer`, and move the data with `ringfort migrate`")

    /// The folders that volumes stand for: `/data{1...4}` is four.
    static func folders(of volumes: [String]) throws -> [String] {
        guard !volumes.isEmpty else { throw CommandError("no directory is named: \(usage)") }
        guard !volumes.contains(where: { $0.contains("://") }) else { throw severalServers }
        var folders = volumes
        while let index = folders.firstIndex(where: { $0.contains("...") }), folders.count <= maxFolders {
            folders.replaceSubrange(index...index, with: try expandingFirstRange(of: folders[index]))
        }
        guard folders.count <= maxFolders, !folders.contains(""), Set(folders).count == folders.count else {
            throw CommandError("name 1 to \(maxFolders) different directories")
        }
        return folders
    }

    private static func expandingFirstRange(of text: String) throws -> [String] {
        let before = text.prefix { $0 != "{" }
        let inside = text.dropFirst(before.count + 1).prefix { $0 != "}" }
        let ends = inside.split(separator: "...", omittingEmptySubsequences: false)
        guard ends.count == 2, text.count >= before.count + inside.count + 2, let first = UInt16(ends[0]),
            let last = UInt16(ends[1]), first <= last
        else { throw CommandError("\(text.debugDescription) has no range such as {1...4}") }
        let after = text.dropFirst(before.count + inside.count + 2)
        return (first...last).map { number in
            let padding = String(repeating: "0", count: max(0, ends[0].count - String(number).count))
            return "\(before)\(padding)\(number)\(after)"
        }
    }
}
