import Testing

@testable import NBD

@Suite struct ThrottleTests {
    /// What starts in ten seconds, if a read and a write of 1,000 bytes are always waiting.
    private func started(under limits: DeviceLimit?...) -> (reads: Int, writes: Int) {
        var throttle = Throttle<Bool>()
        throttle.limits = limits.compactMap { $0 }
        for isWrite in [false, true] { throttle.add(isWrite, isWrite: isWrite, bytes: 1000) }
        var counts = (reads: 0, writes: 0)
        var now = 100.0
        while now < 110 {
            switch throttle.next(at: now) {
            case .start(let isWrite):
                if isWrite { counts.writes += 1 } else { counts.reads += 1 }
                throttle.add(isWrite, isWrite: isWrite, bytes: 1000)
            case .wait(let seconds): now += seconds + 0.001
            case .idle: return counts
            }
        }
        return counts
    }

    @Test func readsAndWritesShareATotal() {
        let (reads, writes) = started(under: DeviceLimit(.total, .iops, rate: 100))
        #expect((500...506).contains(reads) && abs(reads - writes) <= 1)
    }

    @Test func slowWritesLeaveTheRestToReads() {
        let (reads, writes) = started(
            under: DeviceLimit(.write, .bytes, rate: 500), DeviceLimit(.total, .bytes, rate: 100_000))
        #expect((5...6).contains(writes) && (1000...1011).contains(reads + writes))
    }

    @Test func aBurstComesOnceAndLongRequestsCountAsSeveral() {
        var limit = DeviceLimit(.total, .iops, rate: 100)
        limit?.burst = 1000
        limit?.bytesPerOperation = 250
        let (reads, writes) = started(under: limit)
        #expect((499...501).contains(reads + writes))
    }
}
