import JSON
import PlatformKit
import ServiceAPI
import Testing

/// Controllers and agents of release 1.0.0 send and expect exactly these messages.
@Suite struct AgentCommandTests {
    private static let server = ServerID("s")

    private static let changes: [(GuestChange, String, String)] = [
        (.start, "start", ""), (.shutDown, "shutDown", ""), (.powerOff, "powerOff", ""), (.pause, "pause", ""),
        (.unpause, "unpause", ""), (.suspend, "suspend", ""), (.remove, "remove", ""),
        (.prepareIncoming, "prepareIncoming", ""), (.migrate, "migrate", ""), (.finishIncoming, "finishIncoming", ""),
        (.copyDisks(input: "{}"), "copyDisks", "{}"), (.attachDisk(VolumeID("v")), "attachDisk", "v"),
        (.detachDisk(VolumeID("v")), "detachDisk", "v"), (.extendDisk(VolumeID("v")), "extendDisk", "v"),
        (.attachPort(PortID("p")), "attachPort", "p"), (.detachPort(PortID("p")), "detachPort", "p"),
    ]

    private static let calls: [(GuestRequest, String, String)] = [
        (.status, "status", ""), (.isBusy, "isBusy", ""), (.consoleLog, "consoleLog", ""),
        (.statistics, "statistics", ""), (.abortMigration, "abortMigration", ""),
        (.forceMigration, "forceMigration", ""), (.setPassword("secret"), "setPassword", "secret"),
    ]

    private func decode(_ text: String) throws -> AgentCommand {
        try ValueDecoder.decode(AgentCommand.self, from: JSONValue(parsing: Array(text.utf8)), named: "command")
    }

    private func expect(_ command: AgentCommand, isSentAs text: String) throws {
        #expect(String(decoding: command.stored.bytes(in: .compact), as: UTF8.self) == text)
        #expect(try decode(text) == command)
    }

    @Test(arguments: changes)
    func aChangeKeepsItsMessageAndItsStepName(_ change: GuestChange, _ method: String, _ argument: String) throws {
        try expect(
            .change(change, of: Self.server, job: "j"),
            isSentAs: #"{"method":"\#(method)","server":"s","job":"j","argument":"\#(argument)"}"#)
        #expect(change.name == method)
    }

    @Test(arguments: calls)
    func aCallKeepsItsMessage(_ call: GuestRequest, _ method: String, _ argument: String) throws {
        let command = AgentCommand.call(call, on: Self.server)
        try expect(command, isSentAs: #"{"method":"\#(method)","server":"s","job":null,"argument":"\#(argument)"}"#)
        #expect(command.name == method)
    }

    @Test func theOtherCommandsKeepTheirMessages() throws {
        try expect(.uptime, isSentAs: #"{"method":"uptime","server":"","job":null,"argument":""}"#)
        try expect(.reconcile(Self.server), isSentAs: #"{"method":"reconcile","server":"s","job":null,"argument":""}"#)
    }

    @Test(arguments: [
        #"{"method":"hibernate","server":"s","job":"j","argument":""}"#,
        #"{"method":"start","server":"s","argument":""}"#,
        #"{"method":"status","server":"s","job":"j","argument":""}"#,
    ])
    func aMessageThatNoReleaseSendsIsRefused(_ text: String) {
        #expect(throws: Fault.self) { try decode(text) }
    }

    @Test func aStatusOfTheWrongTypeDoesNotMeanRunning() {
        let error = #expect(throws: InvalidValue.self) {
            try AgentResponse(json: ["status": "409", "message": "busy"])
        }
        #expect(error?.description == "'status' is not of type 'integer'")
    }
}
