import AMQP
import Foundation
import Synchronization

/// A real message broker, started when a test first needs it. It ends with the process of the tests.
final class TestBroker: Sendable {
    struct Absent: Error, CustomStringConvertible {
        var description: String {
            "no message broker starts here: is there what `scripts/install-dependencies test` installs?"
        }
    }

    private static let started = Mutex<Result<TestBroker, Absent>?>(nil)

    let address: BrokerAddress
    /// Its standard input, and the lines that it answers.
    private let pipes: Mutex<(input: FileHandle, output: FileHandle)>

    static func shared() throws -> TestBroker {
        try started.withLock { started in
            let result = started ?? Result { try TestBroker() }.mapError { _ in Absent() }
            started = result
            return try result.get()
        }
    }

    private init() throws {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/python3")
        let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        process.arguments = [tests.appendingPathComponent("Integration/harness/broker.py").path]
        let (input, output) = (Pipe(), Pipe())
        process.standardInput = input
        process.standardOutput = output
        try process.run()
        guard let address = BrokerAddress(Self.line(output.fileHandleForReading)) else { throw Absent() }
        self.address = address
        pipes = Mutex((input.fileHandleForWriting, output.fileHandleForReading))
    }

    /// Kills it.
    func stop() throws { try tell("stop") }

    /// Starts it again, with what it had on disk.
    func start() throws { try tell("start") }

    private func tell(_ command: String) throws {
        try pipes.withLock { pipes in
            try pipes.input.write(contentsOf: Data("\(command)\n".utf8))
            guard Self.line(pipes.output) == "done" else { throw Absent() }
        }
    }

    private static func line(_ output: FileHandle) -> String {
        var bytes: [UInt8] = []
        while let byte = try? output.read(upToCount: 1)?.first, byte != 10 { bytes.append(byte) }
        return String(decoding: bytes, as: UTF8.self)
    }
}
