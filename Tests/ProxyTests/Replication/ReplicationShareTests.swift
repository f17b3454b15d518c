import NIOCore
import S3Protocol
import StorageWire
import Testing

@testable import Proxy

@Suite(.timeLimit(.minutes(1))) struct ReplicationShareTests {
    @Test(arguments: [false, true])
    func aScanPostponesTheNextUnlessRulesChangeDuringItsLastPage(rulesChange: Bool) async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        let (wasScanning, scansAgain) = try await cluster.run { loop -> (Bool, Bool) in
            let document = try #require(S3ResponseBody("<ReplicationConfiguration/>".bytes).root)
            let head = TableHead(account: "a".bytes, container: "c".bytes, policy: 0, created: .never, put: .never)
            let link = ReplicationLink(
                loop, ContainerFacts(of: cluster.container().hash, head: head),
                RemoteDestination(remote: "far", bucket: "copy"), rules: ReplicationRules(stored: document))
            let share = ReplicationShare(lease: ReplicationLease(link, table: ShardLayout.root, holder: 0))
            share.beginScanIfDue(link, now: loop.eventLoop.now)

            // This task begins when the scan waits for its first page, which in an empty bucket is also its last.
            if rulesChange { loop.executor.spawn { share.scanAgain() } }
            let later = loop.eventLoop.now + .hours(1)
            _ = try await share.advanceScan(limit: 1, now: later, until: later)
            let wasScanning = share.isScanning
            share.beginScanIfDue(link, now: later)
            return (wasScanning, share.isScanning)
        }
        #expect(!wasScanning)
        #expect(scansAgain == rulesChange)
        try await cluster.stop()
    }
}
