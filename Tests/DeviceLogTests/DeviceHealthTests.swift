import Testing

@testable import DeviceLog

struct DeviceHealthTests {
    private func health(_ samples: [DeviceHealth.Sample], from start: DeviceHealth = DeviceHealth()) -> DeviceHealth {
        samples.reduce(into: start) { $0.note($1) }
    }

    private func sample(oldest: Int = 0, calls: Int = 0, slow: Int = 0, errors: Int = 0, probe: Bool? = nil)
        -> DeviceHealth.Sample
    {
        var sample = DeviceHealth.Sample()
        (sample.oldest, sample.calls, sample.slowCalls, sample.errors, sample.probe) = (
            oldest, calls, slow, errors, probe
        )
        return sample
    }

    @Test func aBusyDiskAndABadSectorAreHealthy() {
        #expect(
            health(Array(repeating: sample(oldest: 7, calls: 20, slow: 1, errors: 1), count: 100)).condition == .healthy
        )
    }

    @Test func symptomsAreToldApart() {
        #expect(health([sample(oldest: 8)]).condition == .hung)
        #expect(health(Array(repeating: sample(calls: 2, slow: 1), count: 4)).condition == .slow)
        #expect(health([sample(calls: 4, errors: 3)]).condition == .failing)
    }

    @Test func aDiskThatRelapsesNeedsMoreProbes() {
        let recovered = health([sample(oldest: 8), sample(), sample(probe: true)])
        #expect(recovered.condition == .healthy)
        let again = health(
            [sample(oldest: 8), sample(probe: true), sample(probe: false), sample(probe: true)], from: recovered)
        #expect(again.condition == .slow)
        #expect(health([sample(probe: true)], from: again).condition == .healthy)
    }

    @Test func aDiskThatCanStillServeIsNotAvoided() {
        let (hung, stuck) = (health([sample(oldest: 8)]), health([sample(oldest: 32)]))
        let slow = health(Array(repeating: sample(calls: 2, slow: 1), count: 4))
        let failing = health([sample(calls: 4, errors: 3)])
        for sick in [hung, slow, failing, health([sample()], from: stuck)] {
            #expect(DeviceHealth.avoided(among: [DeviceHealth(), sick, DeviceHealth()]) == [false, false, false])
        }
        #expect(DeviceHealth.avoided(among: [stuck, hung]) == [true, false])
    }

    @Test func anUnmountedDiskIsAvoidedUntilItIsBack() {
        var (lost, found) = (sample(calls: 1, errors: 1), sample())
        (lost.isMissing, found.isMissing) = (true, false)
        let (well, missing) = (DeviceHealth(), health([lost, sample()]))
        #expect(DeviceHealth.avoided(among: [well, missing, well]) == [false, true, false])
        #expect(DeviceHealth.avoided(among: [well, health([found], from: missing), well]) == [false, false, false])
    }

    @Test func theWatchKnowsItsOldestCall() {
        let watch = DiskWatch()
        let first = watch.begin()
        _ = watch.takeSample()
        let second = watch.begin()
        _ = watch.takeSample()
        #expect(watch.takeSample().oldest == 2)
        watch.end(first, reachesDisk: false)
        let sample = watch.takeSample()
        #expect(sample.oldest == 2 && sample.calls == 1 && sample.slowCalls == 1)
        watch.end(second, reachesDisk: true)
        #expect(watch.takeSample().oldest == 0)
    }
}
