import Daemon
import LocalNode
import Testing

@testable import Node
@testable import ServiceAssemblies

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

    private func write(_ text: String, to name: String) throws {
        try AtomicFile.write(Array(text.utf8), to: scratch.directory.file(name))
    }

    private func contents(of name: String) throws -> String {
        String(decoding: try AtomicFile.read(scratch.directory.file(name), limit: 4096) ?? [], as: UTF8.self)
    }

    private static let memberStart = #"{"version": 1, "node": "0123456789abcdef0123456789abcdef", "#

    @Test(arguments: [
        #""left_open": []}"#,
        #""listen": "::", "advertise": "a", "port": 1, "storage_port": 2, "cloud_port": 3, "cloud_database": "d", "#
            + #""control_plane": true, "tls": {"certificate": "c", "key": "k"}, "public_url": "https://a", "#
            + #""cloud_public_url": "https://b", "access_log": "stderr", "metrics_token_digest": "00", "#
            + #""trusted_proxies": ["10.0.0.1"], "left_open": ["metrics"], "public_metrics": true}"#,
        #""tls": {}, "left_open": []}"#,
    ])
    func memberFileKeepsItsBytes(_ members: String) throws {
        try write(Self.memberStart + members, to: "member.json")
        let member = try MemberFile.openOrCreate(scratch.directory)
        try write("", to: "member.json")
        try member.write(to: scratch.directory)
        #expect(try contents(of: "member.json") == Self.memberStart + members)
    }

    @Test(arguments: [
        (#""port": "8080"}"#, "'port' is not of type 'integer'"),
        (#""control_plane": 1}"#, "'control_plane' is not of type 'boolean'"),
        (#""tls": false}"#, "'tls' is not of type 'object'"),
        (#""tls": {"certificate": "c"}}"#, "'tls.key' is missing"),
        (#""trusted_proxies": ["10.0.0.1", 2]}"#, "'trusted_proxies[1]' is not of type 'string'"),
    ])
    func aWrongTypeNamesTheFileAndTheField(_ members: String, _ problem: String) throws {
        try write(Self.memberStart + members, to: "member.json")
        let error = #expect(throws: CommandError.self) { try MemberFile.open(self.scratch.directory) }
        #expect(error?.description == "\(scratch.directory.file("member.json")) is damaged: \(problem)")
    }

    @Test func onlyATornStateRecordCountsAsMissing() throws {
        try StateRecord(sequence: 7).write(to: scratch.directory)
        let text = try contents(of: StateRecord.name)
        #expect(text == #"{"version": 1, "sequence": 7, "keeps_options": false, "needs_administrator": false}"#)
        try write(String(text.prefix(20)), to: StateRecord.name)
        #expect(try StateRecord(scratch.directory).sequence == 0)
        try write(text.replacing("false", with: "0"), to: StateRecord.name)
        #expect(throws: CommandError.self) { try StateRecord(self.scratch.directory) }
    }

    @Test(arguments: [
        "{", #"{"version": 1}"#, #"{"version": 1, "workers": [{"name": "w", "paused": true, "pace": -1}]}"#,
    ])
    func damagedWorkerSettingsAreRefused(_ text: String) throws {
        try AtomicFile.write(Array(text.utf8), to: scratch.directory.file("workers.json"))
        #expect(throws: CommandError.self) { _ = try WorkerSettingsFile(scratch.directory).registry() }
    }
}
