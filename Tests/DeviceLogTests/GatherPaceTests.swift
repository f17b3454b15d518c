import Testing

@testable import DeviceLog

struct GatherPaceTests {
    /// A disk gets a write every 5 µs. Returns its syncs in a second, and the mean microseconds until a write is durable.
    private func model(syncMicroseconds sync: Int) -> (syncs: Int, wait: Int) {
        var pace = GatherPace(Configuration())
        var (now, taken, batch, syncs, waited) = (0, 0, 64, 0, 0)
        while now < 1_000_000 {
            now += pace.pause(lastBatch: batch, lastSync: UInt64(sync) * 1000, queued: now / 5 - taken)
            batch = now / 5 - taken
            now += sync
            for write in taken..<taken + batch { waited += now - (write + 1) * 5 }
            taken += batch
            syncs += 1
        }
        return (syncs, waited / taken)
    }

    @Test(arguments: [150, 300, 1000]) func ordinaryDisksSyncOnceInTheFullTime(syncMicroseconds: Int) {
        let seen = model(syncMicroseconds: syncMicroseconds)
        #expect((666...668).contains(seen.syncs), "\(seen)")
    }

    /// With a fixed 1.5 ms, a write would wait for 770 µs.
    @Test func writesWaitLessOnAQuickDisk() {
        let seen = model(syncMicroseconds: 20)
        #expect(seen.wait <= 120 && seen.syncs <= 5001, "\(seen)")
    }

    @Test func fewWritesAndSlowDisksGetNoPause() {
        var pace = GatherPace(Configuration())
        let pauses = [
            pace.pause(lastBatch: 1, lastSync: 200_000, queued: 1),
            pace.pause(lastBatch: 64, lastSync: 8_000_000, queued: 1),
        ]
        #expect(pauses == [0, 0])
    }
}
