import NIOCore
import StorageWire
import Testing

@testable import Proxy

@Suite(.serialized) struct AccountPurgeTests {
    /// The reaper and the purge of a project keep a container unless this finds no lock.
    @Test func aDamagedObjectIsUnlockedUnlessAnotherReplicaMayHaveALock() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        #expect(await cluster.put("o", [1]).isStored)
        let target = cluster.target("o")
        // Only the third replica has the hold.
        let time = Timestamp(ticks: Clock.ticks(skew: 200))
        try cluster.store([1], as: target, at: time, on: 2)
        let held = ObjectHead(
            account: target.account, container: target.container, object: target.object, size: 1, etag: [],
            contentType: "a/b".bytes
        ).with(S3Item.legalHold, "ON".bytes)
        cluster.update(target, to: held.encoded(), above: time, on: 2)
        let rows: [TableRow] = await cluster.run { loop, done in
            TablePage.read(loop, cluster.container(), after: [], limit: 1) { done((try? $0.get().rows) ?? []) }
        }
        try #require(rows.count == 1)
        func isLocked() async -> Bool? {
            await cluster.run { loop, done in
                AccountPurge(loop, account: target.account).firstLock(among: rows, of: target.container)
                    .assumeIsolated().whenComplete { done(try? $0.map { $0 != nil }.get()) }
            }
        }

        for node in cluster.nodes { node.fault = .refuses(.corrupt) }
        #expect(await isLocked() == false)
        cluster.nodes[2].fault = nil
        #expect(await isLocked() == true)
        for away in cluster.nodes.indices {
            for node in cluster.nodes { node.fault = .refuses(.corrupt) }
            cluster.nodes[away].fault = .refuses(.unreachable)
            #expect(await isLocked() == nil)
        }
        cluster.heal()
        try await cluster.stop()
    }

    /// As in the destination of a replica.
    @Test(arguments: [true, false])
    func aLockIsSeenInABucketWithoutObjectLock(isHeld: Bool) async throws {
        try await TestProxy.run { proxy in
            let hold = ["x-amz-object-lock-legal-hold": isHeld ? "ON" : "OFF"]
            for door in [
                Door.s3("PUT /main"), .s3("PUT /main?versioning", body: Door.versioning),
                .s3("PUT /main?object-lock", body: Door.lock), .s3("PUT /main/key", hold, body: Door.payload),
            ] {
                #expect(try await proxy.send(door.request(by: .owner)).status == 200)
            }
            try await proxy.set([S3Item.lock: ""], of: "main")
            let mayHaveLocks: Bool? = await proxy.cluster.run { loop, done in
                AccountPurge(loop, account: TestProxy.account).mayHaveLocks("main".bytes)
                    .assumeIsolated().whenComplete { done(try? $0.get()) }
            }
            #expect(mayHaveLocks == true)

            let deletion = Door.swift("deleteAccount", "DELETE /").request(by: .reseller)
            #expect(try await proxy.send(deletion).status == (isHeld ? 409 : 204))

            let step: AccountPurge.Step? = await proxy.cluster.run { loop, done in
                let purge = AccountPurge(loop, account: TestProxy.account)
                purge.row(of: "main".bytes).unwrap(orError: StorageFailure(.io)).assumeIsolated()
                    .flatMap { purge.empty($0, after: []) }.whenComplete { done(try? $0.get()) }
            }
            if case .locked = try #require(step) { #expect(isHeld) } else { #expect(!isHeld) }
        }
    }
}
