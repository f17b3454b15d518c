import ArgumentParser
import CommandKit
import Glibc
import Testing

@Suite(.serialized) struct CommandEnvironmentTests {
    private struct Serve: ParsableCommand {
        static let configuration = CommandConfiguration(commandName: "serve")
        @Option var samplePort: Int?
        @Option var sampleDisk: [String] = []
        @Flag(inversion: .prefixedNo) var sampleCache = true
    }

    private func with<Result>(_ variables: [String: String], _ body: () throws -> Result) rethrows -> Result {
        for (name, value) in variables { setenv("RINGFORT_SAMPLE_" + name, value, 1) }
        defer { for name in variables.keys { unsetenv("RINGFORT_SAMPLE_" + name) } }
        return try body()
    }

    private func arguments(_ typed: String...) throws -> [String] {
        try CommandEnvironment(arguments: typed, commands: [Serve.self]).arguments
    }

    @Test func variablesBecomeOptions() throws {
        let found = try with(["PORT": "80\r", "DISK": "/a, /b", "CACHE": "off"]) { try arguments("serve") }
        #expect(found == ["serve", "--sample-port=80", "--sample-disk=/a", "--sample-disk=/b", "--no-sample-cache"])
    }

    @Test func theCommandLineWinsAndOtherCommandsAreLeftAlone() throws {
        #expect(try with(["PORT": "80"]) { try arguments("serve", "--sample-port=1") } == ["serve", "--sample-port=1"])
        #expect(try with(["PORT": "80"]) { try arguments("status") } == ["status"])
    }

    @Test(arguments: [["CACHE": "maybe"], ["PORT": "80", "PORT_FILE": "/dev/null"], ["PORT_FILE": "/no/such/file"]])
    func unclearVariablesAreRefused(_ variables: [String: String]) {
        #expect(throws: CommandError.self) { try with(variables) { try arguments("serve") } }
    }

    @Test func anOptionWithOneValueIsNotGivenTwo() {
        func repeated(_ typed: String...) -> [String] { CommandEnvironment.repeatedOptions(in: typed, of: Serve.self) }
        #expect(repeated("--sample-port", "1", "--sample-port=2") == ["sample-port"])
        #expect(repeated("--sample-port", "1", "--sample-port=1", "--", "--sample-port=2") == [])
        #expect(repeated("--sample-cache", "--sample-disk=/a", "--sample-cache", "--sample-disk=/b") == [])
    }

    @Test func aMisspeltVariableIsNamed() {
        let unknown = with(["PROT": "80", "PORT": "80"]) { CommandEnvironment.unknownVariables(for: [Serve.self]) }
        #expect(unknown.filter { $0.contains("SAMPLE") } == ["RINGFORT_SAMPLE_PROT"])
    }
}
