import NIOCore
import Testing

@testable import Proxy

struct RetryWindowTests {
    /// What a window of a second says after attempts that end at these milliseconds.
    private func answers(_ times: Int64...) -> [Bool] {
        let start = NIODeadline.uptimeNanoseconds(1)
        var window = RetryWindow(.seconds(1), from: start)
        return times.map { window.allowsAnother(at: start + .milliseconds($0)) }
    }

    @Test func quickAttemptsEndInTime() { #expect(answers(400, 800, 1000) == [true, true, false]) }

    @Test func aSlowAttemptIsNotTheLast() { #expect(answers(50, 1250, 1300) == [true, true, true]) }

    @Test func slowAttemptsDoNotGoOnForGood() { #expect(answers(1200, 2400) == [true, false]) }
}
