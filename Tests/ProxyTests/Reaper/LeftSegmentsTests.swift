import Access
import Daemon
import NIOCore
import StorageWire
import Testing

@testable import Proxy

/// What becomes of segments whose large object was deleted without waiting for them.
@Suite(.serialized) struct LeftSegmentsTests {
    @Test func theyAreRemoved() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        for name in ["s1", "s2", "other", "used again"] { #expect(await cluster.put(name, [1]).isStored) }
        #expect(await cluster.leave(["s1", "s2", "used again", "never there"]))
        #expect(await cluster.put("used again", [2]).isStored)
        try await cluster.reapSegments(place: 1)
        #expect(await cluster.list() == ["other", "s1", "s2", "used again"])
        try await cluster.reapSegments()
        #expect(await cluster.list() == ["other", "used again"])
        #expect(await cluster.get("used again") == .body([2]))
        #expect(await cluster.get("s1") == .missing)
        #expect(await cluster.notes() == 0)
        try await cluster.stop()
    }

    @Test func whatFailsIsLeftForTheNextPass() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        let names = (0..<20).map { "s\($0)" }
        for name in names { #expect(await cluster.put(name, [1]).isStored) }
        #expect(await cluster.leave(names))
        let first = cluster.notesTable().primaries[0]
        for node in cluster.nodes.indices where node != Int(first) {
            cluster.nodes[node].fault = .refuses(.unreachable)
        }
        try await cluster.reapSegments(isWell: false)
        cluster.heal()
        #expect(await cluster.list()?.count == 20)
        #expect(await cluster.notes() == 1)
        try await cluster.reapSegments()
        #expect(await cluster.list() == [])
        #expect(await cluster.notes() == 0)
        try await cluster.stop()
    }

    @Test func thoseOfADeletedContainerNeedNoRemoval() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.leave(["s1"]))
        try await cluster.reapSegments()
        #expect(await cluster.notes() == 0)
        try await cluster.stop()
    }
}

extension TestCluster {
    fileprivate func notesTable() -> TableTarget {
        TableTarget(cluster: cluster, account: LeftSegments.account, container: LeftSegments.container)
    }

    /// Leaves a note of segments in the container `c`.
    fileprivate func leave(_ names: [String]) async -> Bool {
        await write { loop in
            try await loop.replicas.update(self.notesTable(), creates: true, metadata: [])
            let entries = names.map { name in
                let object = SegmentObject(
                    container: [99], object: Array(name.utf8), etag: Array("0".utf8), size: 1, range: 0..<1)
                return StaticManifest.Entry(Segment(.object(object)))
            }
            let manifest = ByteBuffer(bytes: StaticManifest.encode(entries)?.text ?? [])
            let target = ObjectTarget(
                cluster: self.cluster, policy: 0, account: LeftSegments.account, container: LeftSegments.container,
                object: [1])!
            return .stored(try await loop.records.put(manifest, at: target, LeftSegments.metadata(of: Array("a".utf8))))
        }.isStored
    }

    /// How many there are.
    fileprivate func notes() async -> Int? {
        try? await run { loop in
            let table = self.notesTable()
            return try await loop.replicas.list(table, ListTable(table: table.address(0), limit: 10)).count
        }
    }

    /// A pass on the node of one of the primaries that have the notes.
    fileprivate func reapSegments(place: Int = 0, isWell: Bool = true) async throws {
        _ = await commits {}
        let reaper = reaper(notesTable().primaries[place])
        reaper.start()
        try await reaper.runPass().get()
        reaper.stop()
        if isWell { #expect(reaper.control.status.lastError == "") }
    }
}
