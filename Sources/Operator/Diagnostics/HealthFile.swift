import Daemon
import Glibc
import JSON
package import LocalNode
package import Monitoring

/// `DIR/health.json`: the running node's latest health report, for `doctor` and `status` on the same machine.
package struct HealthFile: Sendable {
    private let path: String

    private static let version = 1
    private static let maxBytes = 4 << 20

    package init(_ directory: ClusterDirectory) { path = directory.file("health.json") }

    package func write(_ report: HealthReport) throws {
        let json = report.json.adding(["version": Self.version, "process": getpid()])
        try AtomicFile.write(json.encoded, to: path, mode: 0o600)
    }

    package func remove() { unlink(path) }

    /// An empty report if the node has written none. One that a crashed process has left does not count.
    package func read(of node: NodeFile) throws -> HealthReport {
        struct Writer: Decodable { let process: Int }
        let file = JSONFile(path, version: Self.version)
        guard let bytes = try AtomicFile.read(path, limit: Self.maxBytes),
            try file.decode(Writer.self, from: bytes).process == node.process
        else { return HealthReport() }
        return try file.decode(HealthReport.self, from: bytes)
    }
}
