import Testing

@testable import Proxy

struct MoveWindowTests {
    /// How many moves of one byte begin at once.
    private func capacity(of window: MoveWindow, portion: Double = 1) -> Int {
        var window = window
        return (0..<100).count { _ in
            guard window.wait(toBegin: 1, portion: portion) == nil else { return false }
            window.begin(1)
            return true
        }
    }

    @Test func itWidensUpToTheShareThatThePlanAllowsFor() {
        var window = MoveWindow(bucketBytes: 12 * ConversionPlan.shareUnderWay)
        #expect(capacity(of: window) == 3)
        window.widen(after: 4)
        #expect(capacity(of: window) == 5)
        window.widen(after: 1_000)
        #expect(capacity(of: window) == 12)
        #expect(capacity(of: MoveWindow(bucketBytes: 0)) == 1)
    }

    @Test func itNarrowsForClients() {
        let window = MoveWindow(bucketBytes: 1 << 40)
        #expect([1, 0.25, 0].map { capacity(of: window, portion: $0) } == [16, 4, 1])
    }
}
