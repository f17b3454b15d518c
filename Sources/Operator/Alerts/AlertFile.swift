import Access
import Daemon
import JSON
package import LocalNode
package import Monitoring

/// `DIR/alerts.json`: a node's copy of the `AlertState`, encrypted because channels have secrets.
package struct AlertFile: Sendable {
    private struct Contents: Codable { let state: [UInt8] }

    private let file: JSONFile
    private let box: SealedBox

    static let name = "alerts.json"
    private static let version = 1
    private static let maxBytes = 8 << 20

    package init(_ directory: ClusterDirectory, _ identity: ClusterIdentity) {
        file = JSONFile(directory.file(Self.name), version: Self.version)
        box = SealedBox(key: identity.accessKey.derive("alerts"))
    }

    /// A problem if it cannot be read.
    package var findings: [Finding] {
        do {
            _ = try read()
            return []
        } catch {
            let fix = "If `ringfort alert list` lacks channels, add them again. Otherwise remove the file."
            return [
                Finding.problem("alerts-unreadable", "The alert channels cannot be read", fix: fix).because("\(error)")
            ]
        }
    }

    package func channels() throws -> [AlertChannel] { try read().channels.values }

    func read() throws -> AlertState {
        guard let sealed = try file.read(Contents.self, limit: Self.maxBytes)?.state else { return AlertState() }
        do { return try JSONValue(parsing: box.open(sealed, context: [])).read() } catch {
            throw CommandError("\(file.path) is damaged: \(error)")
        }
    }

    func write(_ state: AlertState) throws {
        let contents = Contents(state: try box.seal(state.stored.encoded, context: []))
        try AtomicFile.write(file.encode(contents), to: file.path, mode: 0o600)
    }
}
