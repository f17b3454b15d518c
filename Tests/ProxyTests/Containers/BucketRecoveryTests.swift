import Access
import Daemon
import NIOCore
import S3Protocol
import StorageWire
import Testing

@testable import Proxy

@Suite("Buckets in a recovery")
struct BucketRecoveryTests {
    private static let rules = """
        <ReplicationConfiguration><Role></Role><Rule><Status>Enabled</Status><Prefix></Prefix>\
        <Destination><Bucket>arn:ringfort:replication::far:copy</Bucket></Destination></Rule></ReplicationConfiguration>
        """

    private func entry(_ items: [String: String]) -> CatalogEntry {
        CatalogEntry(
            TableHead(
                account: TestProxy.account, container: "main".bytes, policy: 0, created: .never, put: .never,
                metadata: items.map { TableHead.Item(name: $0.key.bytes, value: $0.value.bytes, timestamp: .never) }))
    }

    private func entries(of catalog: BucketCatalog) throws -> [CatalogEntry] {
        var entries: [CatalogEntry] = []
        try catalog.forEach { if !$0.isAccount { entries.append($0) } }
        return entries
    }

    private func users(_ secret: String) throws -> UserDirectory {
        let key = ClusterKey(secret: secret.bytes)
        return try UserDirectory(
            store: UserStore(path: "/nonexistent-ringfort/users", clusterKey: key), clusterKey: key, now: 0)
    }

    @Test func theCatalogHasUnknownSettingsAndItsDigestIgnoresObjects() async throws {
        let cluster = try await TestCluster()
        let catalog = BucketCatalog(
            await cluster.run { loop, done in done(NIOLoopBound(loop, eventLoop: loop.eventLoop)) })
        let items = ["s3-future", "s3-inventory-days"].map { ObjectHead.Header(name: $0.bytes, value: [0, 255]) }
        #expect(await cluster.create(metadata: items).isStored)
        let first = try catalog.digest().value
        #expect(await cluster.put("o", [1, 2, 3]).isStored)
        let found = try #require(try entries(of: catalog).first)
        #expect(found.items == ["s3-future".bytes: [0, 255]] && found.policy == "default")
        #expect(try CatalogEntry(record: found.record) == found)
        #expect(try catalog.digest().value == first)
        #expect(await cluster.create("second").isStored)
        #expect(try catalog.digest().value != first)
        #expect(await cluster.deleteContainer("second").isStored)
        #expect(try entries(of: catalog).map(\.bucket) == ["c".bytes])
        try await cluster.stop()
    }

    /// Users' denials of the parent follow from them.
    @Test func aForkKeepsItsAncestors() throws {
        let copied = try CatalogEntry(record: entry(["s3-ancestors": "parent/first"]).record)
        #expect(copied.head.ancestors == ["parent".bytes, "first".bytes])
    }

    @Test(arguments: [false, true])
    func aBucketIsClosedAndItsSettingsRestUntilItIsOpened(isDrill: Bool) async throws {
        try await TestProxy.run { proxy in
            let loop = try await proxy.onLoop { NIOLoopBound($0, eventLoop: $0.eventLoop) }
            let (store, catalog) = (try BucketRecovery(loop), BucketCatalog(loop))
            var lost = entry(["s3-replication": Self.rules, "s3-future": "1", "X-Versions-Enabled": "True"])
            lost.hasS3Name = true
            var mark = RecoveryMark(objects: 1)
            mark.isDrill = isDrill
            func statuses() async throws -> [Int] {
                proxy.gateway.facts.removeAll()
                var found: [Int] = []
                for door in [
                    Door.s3("GET /main?versioning"), Door.s3("PUT /main/new", body: "x"),
                    Door(route: "", credential: .token, line: "GET /main"),
                    Door(route: "", credential: .token, line: "GET /main/new"),
                ] {
                    found.append(try await proxy.send(door.request(by: .owner)).status)
                }
                return found
            }
            func head() throws -> TableHead? {
                let blocking = try BlockingProxy(loop, maxAttempts: 1)
                return try blocking.state(of: lost.name.table(in: blocking.cluster)).head
            }
            for _ in 0..<2 { try store.create(buckets: [(lost, mark)]) }
            #expect(try await statuses() == [503, 503, 503, 503])
            let closed = try #require(try head())
            #expect(closed.replication == nil && closed.item("s3-future".bytes) == nil)
            let listed = try #require(try entries(of: catalog).first)
            #expect(listed.items == lost.items && listed.mark == mark && listed.hasS3Name)

            #expect(try store.open(lost.name) == 0)
            try store.create(buckets: [(lost, mark)])
            let open = try #require(try head())
            #expect((open.replication == nil) == isDrill && open.item("s3-future".bytes) == "1".bytes)
            #expect(try await statuses() == [200, 200, 200, 200])
        }
    }

    @Test func theKeyOfARecoveryOpensOnlyBucketsThatAreBeingFilled() async throws {
        try await TestProxy.run { proxy in
            let pair = BucketRecoveryKeys(clusterKey: ClusterKey(secret: "test".bytes)).pair(for: TestProxy.account)
            func status(_ method: String, _ target: String, _ headers: [String: String] = [:]) async throws -> Int {
                proxy.gateway.facts.removeAll()
                let fields = headers.merging(["Host": "store.invalid"]) { own, _ in own }
                let signed = RequestSigner(accessKey: pair.accessKey, secretKey: pair.secretKey, region: "us-east-1")
                    .sign(
                        method: method, target: target.bytes, headers: fields.map { ($0.key.bytes, $0.value.bytes) },
                        now: Int64(Clock.ticks(skew: 0) / SwiftTimestamp.ticksPerSecond))
                let head = signed.map { "\($0.name.text): \($0.value.text)\r\n" }.joined()
                let line = "\(method) \(target) HTTP/1.1\r\nConnection: close\r\nContent-Length: 0\r\n"
                return try await proxy.send(line + head + "\r\n").status
            }
            for door in [Door.s3("PUT /other"), Door.s3("PUT /other/key", body: "x")] {
                #expect(try await proxy.send(door.request(by: .owner)).status == 200)
            }
            let store = try BucketRecovery(try await proxy.onLoop { NIOLoopBound($0, eventLoop: $0.eventLoop) })
            let lost = entry([:])
            try store.create(buckets: [(lost, RecoveryMark(objects: 1))])
            #expect(try await status("PUT", "/main/new") == 200)
            #expect(try await status("PUT", "/main/new", ["x-amz-copy-source": "/other/key"]) == 403)
            for (method, target) in [("GET", "/"), ("PUT", "/fresh"), ("GET", "/other"), ("DELETE", "/other/key")] {
                #expect(try await status(method, target) == 403, "\(method) \(target)")
            }
            _ = try store.open(lost.name, awaiting: ["archive"])
            #expect(try await status("PUT", "/main/late") == 200)
            #expect(try await proxy.send(Door.s3("GET /main?versioning").request(by: .owner)).status == 200)
            _ = try store.open(lost.name)
            #expect(try await status("GET", "/main/new") == 403)
        }
    }

    @Test func aLaterCopyOnlyNarrowsAccess() {
        func statement(_ effect: String, _ action: String) -> String {
            #"{"Effect": "\#(effect)", "Principal": "*", "Action": "s3:\#(action)", "Resource": "arn:aws:s3:::main/*"}"#
        }
        func policy(_ statements: String...) -> String { #"{"Statement": [\#(statements.joined(separator: ", "))]}"# }
        let (read, write) = (statement("Allow", "GetObject"), statement("Allow", "PutObject"))
        let (denial, intruders) = (statement("Deny", "DeleteObject"), statement("Allow", "*"))
        let before = entry([
            "s3-policy": policy(read, write), "X-Container-Read": ".r:*,ann", "s3-public-access": "-a", "s3-cors": "1",
            "X-Container-Meta-Temp-Url-Key": "leaked", "X-Container-Meta-Temp-Url-Key-2": "kept",
        ])
        var lost = before
        #expect(lost.narrow(to: before).isEmpty && lost == before)
        let later = entry([
            "s3-policy": policy(write, denial, intruders), "X-Container-Read": "ann,eve", "s3-public-access": "-r",
            "X-Container-Write": "eve", "X-Container-Meta-Temp-Url-Key": "kept", "s3-website": "1", "s3-lock": "on",
            "X-Versions-Enabled": "True",
        ])
        #expect(lost.narrow(to: later).count == 6)
        let common = entry([
            "s3-policy": policy(write, denial), "X-Container-Read": "ann", "s3-public-access": "-ar",
            "X-Container-Meta-Temp-Url-Key-2": "kept", "s3-lock": "on", "X-Versions-Enabled": "True",
        ])
        #expect(lost.items == common.items)
        lost = before
        _ = lost.narrow(to: nil)
        #expect(lost.items == entry(["s3-public-access": "-a"]).items)
        lost = before
        #expect(lost.narrow(to: entry(["s3-policy": "unreadable"])).first?.contains("denies everything") == true)
    }

    @Test func aRemovedRuleSendsNothingButStillNamesItsReplica() {
        let before = entry([
            "s3-replication": Self.rules, "s3-notifications": "1", "s3-logging": "1", "s3-inventory": "1",
        ])
        var lost = before
        let titles = lost.narrow(to: entry([:]))
        #expect(titles.count == 4 && lost.items.count == 1)
        #expect(lost.replication?.rules.map(\.isEnabled) == [false])
        #expect(lost.replication?.remoteDestinations == before.replication?.remoteDestinations)
        let filtered = entry(["s3-replication": Self.rules.replacing("<Prefix>", with: "<Prefix>a")])
        lost = filtered
        _ = lost.narrow(to: before)
        #expect(lost == filtered)
        lost = before
        _ = lost.narrow(to: filtered)
        #expect(lost.replication?.rules.map(\.isEnabled) == [false])
    }

    @Test func aDrillClosesABucketThatItHasLeftEmpty() async throws {
        try await TestProxy.run { proxy in
            let loop = try await proxy.onLoop { NIOLoopBound($0, eventLoop: $0.eventLoop) }
            let store = try BucketRecovery(loop)
            let lost = entry(["s3-replication": Self.rules, "s3-former-ids": "1", "X-Versions-Enabled": "True"])
            var (empty, mark) = (lost, RecoveryMark(objects: 1))
            empty.removeOutgoingRules()
            try store.create(buckets: [(empty, nil)])
            for isDrill in [false, true] {
                mark.isDrill = isDrill
                try store.create(buckets: [(lost, mark)])
                let found = try #require(try entries(of: BucketCatalog(loop)).first)
                #expect(found.mark == (isDrill ? mark : nil) && found.items == (isDrill ? lost : empty).items)
            }
        }
    }

    @Test func aLinkKeyKeepsItsMakersUnlessItWasRevoked() throws {
        let (old, new) = (try users("old"), try users("new"))
        let (account, bucket) = (TestProxy.account, "main".bytes)
        func note(_ key: String) -> String {
            let maker = CredentialChain(["user/before"])
            return old.note(
                for: LinkKey(key.bytes, account: account, container: bucket), madeBy: maker, namesMaker: true, now: 0
            ).text
        }
        // A key is revoked when the stamp in its note is no longer that of its makers.
        var lost = entry([
            "X-Container-Meta-Temp-Url-Key": "good", "s3-link-1-maker": note("good"),
            "X-Container-Meta-Temp-Url-Key-2": "bad", "s3-link-2-maker": "7" + note("bad"),
        ])
        lost.detachLinkKeys(from: old, now: 0)
        try lost.adopt(renaming: ["before": "after"], users: new, formats: .current, now: 0)
        #expect(lost.items["X-Container-Meta-Temp-Url-Key-2".bytes] == nil)
        #expect(lost.items["X-Container-Meta-Temp-Url-Key".bytes].flatMap(new.linkKey) == "good".bytes)
        let found = new.check(
            LinkKey("good".bytes, account: account, container: bucket, note: lost.items["s3-link-1-maker".bytes]),
            now: 0)
        #expect(found.isValid && found.chain.makers == ["user/after"])
    }

    @Test func onlyTheClusterKeyMakesTheKeyOfARecovery() throws {
        let pair = BucketRecoveryKeys(clusterKey: ClusterKey(secret: "old".bytes)).pair(for: TestProxy.account)
        let signer = try users("old").signer(pair.accessKey, now: 0)
        #expect(signer.isRecovery && signer.secret == pair.secretKey)
        #expect(signer.identity.ownedAccounts == [TestProxy.account])
        #expect(try users("new").signer(pair.accessKey, now: 0).secret != pair.secretKey)
    }
}
