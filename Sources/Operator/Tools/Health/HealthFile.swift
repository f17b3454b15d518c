import Daemon
import Glibc
import JSON
package import LocalNode
package import PlatformKit

/// `DIR/health.json`: the running node's latest health report, for `doctor` and `status` on the same machine.
package struct HealthFile: Sendable {
    private let path: String

    private static let version = 1
    private static let maxBytes = 4 << 20

    package init(_ directory: ClusterDirectory) { path = directory.file("health.json") }

    package func write(_ report: HealthReport) throws {
        let head = [JSONMember("version", .integer(Self.version)), JSONMember("process", .integer(Int(getpid())))]
        try AtomicFile.write(report.json.with(head).encoded, to: path, mode: 0o600)
    }

    package func remove() { unlink(path) }

    /// An empty report if the node has written none. One that a crashed process has left does not count.
    package func read(of node: NodeFile) throws -> HealthReport {
        guard let bytes = try AtomicFile.read(path, limit: Self.maxBytes) else { return HealthReport() }
        guard let json = try? JSONValue(parsing: bytes) else { throw CommandError("\(path) is damaged") }
        guard json["process"]?.integer == node.process else { return HealthReport() }
        try json.requireVersion(Self.version, of: path)
        do { return try HealthReport(json: json) } catch { throw CommandError("\(path) is damaged") }
    }
}
