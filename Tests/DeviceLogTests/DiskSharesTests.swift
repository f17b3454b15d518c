import Testing

@testable import DeviceLog

struct DiskSharesTests {
    /// Runs a disk that divides each millisecond among its operations, and returns each kind's part of 20 seconds.
    ///
    /// - Parameter loads: for each client or worker, the milliseconds of disk time of one operation, and of its pause.
    private func parts(_ loads: [(work: DiskWork, length: Double, pause: UInt64)]) -> [DiskWork: Double] {
        var shares = DiskShares()
        var left = [Double](repeating: 0, count: loads.count)
        var due = [UInt64](repeating: 0, count: loads.count)
        var used: [DiskWork: Double] = [:]
        for tick in 1...20_000 as ClosedRange<UInt64> {
            let now = tick * 1_000_000
            for (index, load) in loads.enumerated() where left[index] <= 0 && due[index] <= tick {
                guard shares.delay(load.work, now: now) == nil, load.work != .request || !shares.isCrowded(now: now)
                else { continue }
                shares.begin(load.work, now: now)
                left[index] = load.length
            }
            let active = left.indices.filter { left[$0] > 0 }
            for index in active {
                left[index] -= 1 / Double(active.count)
                used[loads[index].work, default: 0] += 1 / Double(active.count) / 20_000
                guard left[index] <= 0 else { continue }
                shares.end(loads[index].work, now: now + 1_000_000)
                due[index] = tick + 1 + loads[index].pause
            }
        }
        return used
    }

    @Test(arguments: DiskWork.allCases) func anIdleDiskIsFree(work: DiskWork) throws {
        #expect(try #require(parts([(work, 20, 0)])[work]) > 0.99)
    }

    @Test func repairGetsWhatATrickleOfRequestsLeaves() throws {
        let parts = parts([(.request, 8, 180), (.repair, 20, 0)])
        #expect(try #require(parts[.repair]) > 0.94)
        #expect(try #require(parts[.request]) > 0.035)
    }

    @Test(arguments: [1, 8], [1, 4]) func repairAndBusyClientsKeepTheirShares(clients: Int, repairs: Int) throws {
        let parts = parts(
            Array(repeating: (.request, 8, 0), count: clients) + Array(repeating: (.repair, 20, 0), count: repairs))
        #expect(try #require(parts[.repair]) >= 0.3)
        #expect(try #require(parts[.request]) >= 0.6)
    }

    @Test func smallRequestsKeepHalfBesideTransfers() throws {
        let parts = parts([(.request, 1, 1)] + Array(repeating: (.transfer, 5, 0), count: 8))
        // Alone they would use half of the disk.
        #expect(try #require(parts[.request]) >= 0.25)
        #expect(try #require(parts[.transfer]) >= 0.35)
    }

    @Test func compactionLeavesTheGapsOfARepairAlone() throws {
        let parts = parts([(.repair, 20, 20), (.compaction, 10, 0)])
        #expect(try #require(parts[.compaction]) < 0.1)
    }

    @Test func noKindStarves() throws {
        let parts = parts(DiskWork.allCases.map { ($0, 10, 0) })
        for work in DiskWork.allCases {
            #expect(try #require(parts[work]) >= min(0.06, 0.75 * work.reserve), "\(work)")
        }
    }

    @Test func aDebtIsLimited() {
        var shares = DiskShares()
        shares.begin(.request, now: 1)
        shares.begin(.repair, now: 1)
        shares.end(.repair, now: 3600 * 1_000_000_000)
        #expect(shares.delay(.repair, now: 3600 * 1_000_000_000) != nil)
        #expect(shares.delay(.repair, now: 3601 * 1_000_000_000 + 1_000_000) == nil)
    }
}
