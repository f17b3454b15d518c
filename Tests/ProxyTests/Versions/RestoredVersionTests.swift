import StorageWire
import Testing

@testable import Proxy

@Suite(.timeLimit(.minutes(1))) struct RestoredVersionTests {
    @Test func aStatusChangeDuringARestoreDoesNotCostTheVersionItsPlace() async throws {
        try await TestProxy.run { proxy in
            var head = ""
            for step: Door in [
                .s3("PUT /main"), .s3("PUT /main?versioning", body: Door.versioning), .s3("PUT /main/key"),
            ] {
                head = try await proxy.send(step.request(by: .owner)).head
            }
            let text = try #require(head.firstMatch(of: /x-amz-version-id: (\S+)/.ignoresCase())).1
            let id = try #require(VersionID(parsing: text.utf8))
            try await proxy.onLoop { loop in
                let key = ObjectTarget(
                    cluster: loop.cluster, policy: 0, account: TestProxy.account, container: "main".bytes,
                    object: "key".bytes)
                let plan = WritePlan(try #require(key))
                let place = plan.key.version(id)
                let stale = try #require(try await loop.records.find(place))
                let reply = stale.reply
                _ = try await loop.replicas.replaceHead(
                    of: place, with: stale.head.with(S3Item.replication, ReplicationStatus.completed.stored),
                    base: reply.dataTimestamp, at: reply.timestamp.next.next)
                try await VersionStack(loop, plan).raise(StoredVersion(id: id, record: stale))

                let found = try #require(try await loop.records.find(place))
                #expect(found.type.order ?? .never > id.timestamp)
                #expect(found.head.replicationStatus == .completed)
                #expect(found.head.modified(found.reply.timestamp).seconds == reply.timestamp.seconds)
            }
        }
    }
}
