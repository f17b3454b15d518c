import Daemon
import Glibc
import Testing

struct StatusLineTests {
    /// What a pipe receives.
    private func output(isShown: Bool = true, startsAtOnce: Bool) throws -> String {
        var ends: [Int32] = [0, 0]
        try #require(pipe(&ends) == 0)
        defer { for end in ends { close(end) } }
        let status = StatusLine(
            isShown: isShown, logInterval: .seconds(3600), startsAtOnce: startsAtOnce, descriptor: ends[1])
        status.show { "first" }
        status.show { "too soon" }
        status.say("message")
        status.restart()
        status.show { "next" }
        var bytes = [UInt8](repeating: 0, count: 100)
        let count = read(ends[0], &bytes, bytes.count)
        return String(decoding: bytes.prefix(count), as: UTF8.self)
    }

    @Test func aLogGetsFewLinesAndEveryMessage() throws {
        #expect(try output(startsAtOnce: true) == "first\nmessage\nnext\n")
        #expect(try output(startsAtOnce: false) == "message\n")
        #expect(try output(isShown: false, startsAtOnce: true) == "message\n")
    }
}
