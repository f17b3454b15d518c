import Daemon
import Encoding
import Glibc

/// The files of `/sys`, `/proc` and `/dev`, and the programs that describe disks: the machine's, or a test's.
package struct SystemFiles: Sendable {
    /// A file's text without the white space at its ends; `nil` if it cannot be read.
    package var read: @Sendable (String) -> String?
    /// The names in a directory; none if it cannot be read.
    package var list: @Sendable (String) -> [String]
    /// Follows symbolic links.
    package var resolve: @Sendable (String) -> String
    /// A program's standard output, whatever its exit code; `nil` if it is missing or does not end in time.
    package var run: @Sendable ([String]) -> String?

    /// `/sbin` is not on every user's `PATH`.
    private static let programFolders = ["/usr/local/sbin", "/usr/sbin", "/sbin"]
    private static let maxBytes = 16 << 20
    package static let programTimeout = Duration.seconds(10)

    package init(
        read: @escaping @Sendable (String) -> String?, list: @escaping @Sendable (String) -> [String],
        resolve: @escaping @Sendable (String) -> String, run: @escaping @Sendable ([String]) -> String?
    ) {
        self.read = read
        self.list = list
        self.resolve = resolve
        self.run = run
    }

    package static let machine = SystemFiles(
        read: { text(at: $0) }, list: { (try? DirectoryListing.names(in: $0)) ?? [] },
        resolve: { MountTable.resolved($0) }, run: { output(of: $0) })

    /// How to call a program; `nil` if it is not installed.
    package static func program(_ name: String) -> String? {
        ([name] + programFolders.map { "\($0)/\(name)" }).first(where: ChildProcess.isInstalled)
    }

    private static func text(at path: String) -> String? {
        guard let bytes = try? AtomicFile.read(path, limit: maxBytes) else { return nil }
        return String(decoding: bytes.trimming { $0 <= 32 }, as: UTF8.self)
    }

    private static func output(of arguments: [String]) -> String? {
        guard let path = arguments.first.flatMap(program),
            let child = try? ChildProcess([path] + arguments.dropFirst(), maxOutputBytes: 1 << 20)
        else { return nil }
        let began = ContinuousClock.now
        while began.duration(to: .now) < programTimeout {
            if child.wait(milliseconds: 200) != nil { return child.output }
        }
        return nil
    }
}
