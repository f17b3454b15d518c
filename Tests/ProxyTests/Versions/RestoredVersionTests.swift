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
                let place = try #require(key).version(id)
                let (reply, object) = try #require(try await loop.find(place))
                _ = await loop.executor.wait {
                    ObjectChanges.write(
                        loop, place, object.with(S3Item.replication, ReplicationStatus.completed.stored),
                        base: reply.dataTimestamp, at: reply.timestamp.next.next, completion: $0)
                }
                let stale = StoredVersion(id: id, place: place, reply: reply, head: object)
                #expect(await loop.executor.wait { VersionStack.raise(loop, stale, then: $0) } == nil)

                let found = try #require(try await loop.find(place))
                #expect(StoredType(found.head.contentType).order ?? .never > id.timestamp)
                #expect(found.head.replicationStatus == .completed)
                #expect(found.head.modified(found.reply.timestamp).seconds == reply.timestamp.seconds)
            }
        }
    }
}
