import Glibc
import LocalNode
import Logging

let silent = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

/// An empty data directory, which is removed with the last reference.
final class Scratch: Sendable {
    let directory = ClusterDirectory("/tmp/ringfort-node-\(getpid())-\(UInt64.random(in: .min ... .max))")

    init() throws { try ClusterDirectory.makeDirectory(directory.path) }

    deinit { Self.remove(directory.path) }

    private static func remove(_ path: String) {
        guard unlink(path) != 0 else { return }
        for name in ClusterDirectory.entries(of: path) where name != "." && name != ".." { remove("\(path)/\(name)") }
        rmdir(path)
    }
}
