import DeviceLog
import NIOCore
import Ring
import StorageWire
import Testing

@testable import ObjectServer

struct GivenUpWriteTests {
    /// Older writes are refused for as long as an unreachable replica may have the abandoned one.
    @Test func aWriteThatWasGivenUpIsForgottenOnceItIsNowhere() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 4)
        let key = ObjectReplicatorTests.key(1)
        let primaries = cluster.primaries(key)
        let address = ObjectAddress(device: primaries[0], policy: 0, hash: key.hash)
        let head = ObjectHead(
            account: [97], container: [99], object: [111], size: 0, etag: [UInt8](repeating: 1, count: 16),
            contentType: [116]
        ).encoded()
        cluster.setAway(primaries[1], true)
        let reserve = ReserveObject(address: address, timestamp: Timestamp(ticks: 10), isHeld: true)
        guard case .absent = try await cluster.ask(.reserveObject(reserve), primaries[0]) else { throw Unexpected() }
        let put = PutObject(
            address: address, timestamp: Timestamp(ticks: 9), condition: .none, row: nil, head: head, body: ByteBuffer()
        )
        // It waits for the end of the reservation.
        for _ in 0..<3 {
            guard case .conditionFailed = try await cluster.ask(.putObject(put), primaries[0]) else {
                throw Unexpected()
            }
            try await Task.sleep(for: .milliseconds(500))
        }
        cluster.setAway(primaries[1], false)
        var isTaken = false
        for _ in 0..<100 where !isTaken {
            if case .stored = try await cluster.ask(.putObject(put), primaries[0]) { isTaken = true }
            try await Task.sleep(for: .milliseconds(100))
        }
        #expect(isTaken)
        try await cluster.close()
    }

    @Test func aReservationFromBeforeARestartIsForgottenOnceItsWriteIsNowhere() async throws {
        let key = ObjectReplicatorTests.key(1)
        let cluster = try ReplicaCluster(
            devices: 3, partPower: 4,
            beforeStart: { log in
                _ = log.perform(.reserve(key, timestamp: 10))
                _ = log.perform(.persistReservation(key, timestamp: 10))
            })
        func isRefused() -> Bool { cluster.logs[0]?.perform(.delete(key, timestamp: 9)) == .outdated(floor: 10) }
        #expect(isRefused())
        let updater = cluster.updater(0)
        try await updater.start().get()
        for _ in 0..<100 where isRefused() { try await Task.sleep(for: .milliseconds(100)) }
        #expect(!isRefused())
        updater.stop()
        try await cluster.close()
    }

    private struct Unexpected: Error {}
}
