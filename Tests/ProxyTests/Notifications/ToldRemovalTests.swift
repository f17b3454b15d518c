import StorageWire
import Testing

@testable import Proxy

@Suite(.serialized) struct ToldRemovalTests {
    /// An announced deletion takes its timestamp first. If new metadata comes in between, it deletes the object anyway.
    @Test func newMetadataKeepsNoObject() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        #expect(await cluster.put("o", [1, 2, 3]).isStored)
        let isRemoved = try await cluster.run { loop in
            let target = cluster.target("o")
            let found = try await loop.records.lookUp(target)
            let time = loop.timestamps.next(after: found.lastChange)
            try await loop.records.update(target) { record in
                var head = record.head
                head.contentType = Array("a/b".utf8)
                return head
            }
            let deletion = try await ObjectDeletion(loop, WritePlan(target)).writeTombstone(
                over: found.record, at: time)
            return if case .removed = deletion { true } else { false }
        }
        #expect(isRemoved)
        #expect(await cluster.get("o") == .missing)
        #expect(await cluster.list() == [])
        try await cluster.stop()
    }
}
