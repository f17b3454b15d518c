import Daemon
import LocalNode
import Node
import NodeServices
import Testing

/// The settings that a node keeps in its data directory.
final class NodeFilesTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    @Test func hostSettingsAreReadAsWritten() throws {
        var settings = try HostSettings(scratch.directory)
        #expect(!settings.isHypervisor)
        settings.isHypervisor = true
        settings.hostName = "one"
        try settings.write(to: scratch.directory)
        #expect(try HostSettings(scratch.directory) == settings)
    }

    @Test(arguments: [
        "{", #"{"version": 1}"#, #"{"version": 1, "workers": [{"name": "w", "paused": true, "pace": -1}]}"#,
    ])
    func damagedWorkerSettingsAreRefused(_ text: String) throws {
        try AtomicFile.write(Array(text.utf8), to: scratch.directory.file("workers.json"))
        #expect(throws: CommandError.self) { _ = try WorkerSettingsFile(scratch.directory).registry() }
    }
}
