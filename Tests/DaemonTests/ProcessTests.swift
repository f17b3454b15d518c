import Daemon
import Glibc
import Testing

struct ProcessTests {
    @Test func outputAndFailureAreReported() throws {
        #expect(try ChildProcess.run(["echo", "a b"], seconds: 60) == "a b")
        let failure = #expect(throws: ChildProcess.Failure.self) {
            try ChildProcess.run(["sh", "-c", "echo why >&2; exit 3"], seconds: 60)
        }
        #expect(failure?.description == "sh failed: why")
    }

    @Test(arguments: [(SpawnedProcess.Isolation.none, true), (.isolated, false), (.detached, false)])
    func isolationClosesInheritedDescriptors(isolation: SpawnedProcess.Isolation, isInherited: Bool) throws {
        let file = try FileError.check("open", "/dev/null") { open("/dev/null", O_RDONLY) }
        defer { close(file) }
        let child = try SpawnedProcess(
            "sh", arguments: ["sh", "-c", "test /proc/self/fd/$FILE -ef /dev/null"], environment: ["FILE=\(file)"],
            descriptors: [:], isolation: isolation)
        #expect(child.wait() == isInherited)
    }

    @Test func missingProgramIsAnError() {
        #expect(throws: FileError(operation: "start", path: "/missing", code: ENOENT)) {
            try SpawnedProcess("/missing", arguments: ["missing"], environment: [], descriptors: [:], isolation: .none)
        }
    }
}
