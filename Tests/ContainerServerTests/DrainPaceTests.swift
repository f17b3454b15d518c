import NIOCore
import Testing

@testable import ContainerServer

struct DrainPaceTests {
    private func rest(clientRate: Int64, rows: Int64 = 100_000, timeLeft: TimeAmount = .minutes(30)) -> TimeAmount? {
        DrainPace(clientRate: clientRate, devices: 48, rows: rows, timeLeft: timeLeft).rest
    }

    @Test func evictionsFollowTheWritesOfClients() {
        #expect(rest(clientRate: 0) == nil)
        #expect(rest(clientRate: 19_200) == .seconds(1))
        #expect(rest(clientRate: 192_000) == .milliseconds(100))
        #expect(rest(clientRate: 200, rows: 1_000) == .seconds(2))
    }

    @Test func theDeadlineComesBeforeClients() {
        #expect(rest(clientRate: 19_200, rows: 1_800_000) == .milliseconds(100))
        #expect(rest(clientRate: 19_200, timeLeft: .zero) == nil)
    }
}
