import Access
import Daemon
import Foundation
import NIOCore
import ProxyRouter
import Synchronization
import Testing
import Throttling

@testable import Proxy

/// Every guard at every door. A new route needs a row in `Door.all`, and a new worker one in `workers`.
@Suite(.serialized, .timeLimit(.minutes(2))) struct GuardTests {
    @Test func everyRouteHasADoor() {
        let unmatched = Set(ProxyRouter.routes.map(\.name)).symmetricDifference(Door.all.map(\.route))
        #expect(unmatched.isEmpty, "Routes without a door, or doors without a route: \(unmatched.sorted())")
    }

    @Test(arguments: Door.all) func everyGuardHolds(at door: Door) async throws {
        let guards = Guard.allCases.filter { $0.exemption(of: door) == nil }
        // No refusal changes anything, so one success at the end is the control for all of them.
        try await TestProxy.run { proxy in
            var trial = Trial(door: door, proxy: proxy)
            try await trial.prepare()
            for rule in guards { try await trial.expectRefusal(by: rule) }
            let created = try await trial.expectSuccess("no guard", by: door.sender)
            #expect(!created.values.contains(true), "\(trial): encrypted without a default: \(created)")
            #expect(!proxy.observer.records.contains { $0.isAboutObject }, "\(trial): audited without the setting")
            if guards.contains(.auditOfChange) { trial.expectRecord(.auditOfChange) { $0.result == .success } }
        }
        guard guards.contains(.auditOfObject) else { return }

        // These guards let the request through. It is also the control for a chunked body and for a guest.
        try await TestProxy.run { proxy in
            var trial = Trial(door: door, proxy: proxy)
            let encrypts = guards.contains(.encryption)
            try await trial.prepare(isAudited: true, isEncrypted: encrypts, admitsGuest: door.hasSecond)
            if door.credential != .website { try await trial.expectRefusalOverBudget() }
            if door.hasSecond {
                try await trial.expectRefusal("rights to the second object", [403, 409], by: .stranger)
                try await proxy.set(Trial.guestACLs, of: "other")
            }
            let created = try await trial.expectSuccess(
                "audit and encryption", by: door.hasSecond ? .stranger : door.sender,
                isChunked: guards.contains(.chunkedQuota))
            #expect(!encrypts || Set(created.values) == [true], "\(trial), encryption: new and encrypted: \(created)")
            trial.expectRecord(.auditOfObject) { $0.isAboutObject && $0.resource?.hasPrefix("main/") == true }
            if door.hasSecond { trial.expectRecord(.auditOfSecond) { $0.isAboutObject && $0.resource == "other/key" } }
        }
    }

    @Test(arguments: Door.all.filter { Guard.encryption.exemption(of: $0) == nil })
    func anAccountThatRequiresEncryptionGetsNoPlaintext(at door: Door) async throws {
        try await TestProxy.run { proxy in
            let settings = try ProxySettings([RequiredEncryption.settingPrefix + "owner": "yes"], proxies: 1)
            try await proxy.onLoop { $0.encryptedAccounts = settings.encryptedAccounts }
            var trial = Trial(door: door, proxy: proxy)
            try await trial.prepare()
            let created = try await trial.expectSuccess("required encryption", by: door.sender)
            #expect(Set(created.values) == [true], "\(trial): new and encrypted: \(created)")
        }
    }

    @Test func switchesAndAnAdministratorsReadsAreRecorded() async throws {
        try await TestProxy.run { proxy in
            func send(_ door: Door, by user: TestProxy.User = .owner) async throws -> AuditRecord? {
                _ = try await proxy.send(door.request(by: user))
                return proxy.observer.records.last
            }
            var trial = Trial(door: .s3("GET /main"), proxy: proxy)
            try await trial.prepare()
            let read = try await send(.swift("getObject", "GET /main/key"), by: .reseller)
            #expect(read?.resource == "main/key" && read?.project == "owner" && read?.userProject == "reseller")
            let steps: [(door: Door, changes: String)] = [
                (.s3("PUT /main?acl", ["x-amz-acl": "public-read"]), "s3-acl=public"),
                (.s3("PUT /main?acl", ["x-amz-acl": "private"]), "s3-acl=not-public"),
                (.s3("PUT /main?versioning", body: Door.versioning), "x-versions-enabled=on"),
                (.swift("postContainer", "POST /main", ["X-Container-Read": ".r:*"]), "x-container-read=public"),
                (.swift("postContainer", "POST /main", ["X-Container-Meta-Audit-Objects": "1"]), "audit-objects=on"),
                (.swift("postContainer", "POST /main", ["X-Container-Meta-Audit-Objects": "no"]), "audit-objects=off"),
                (.swift("postContainer", "POST /main", ["X-Container-Meta-Temp-Url-Key": "s3cret"]), "url-key=set"),
            ]
            for step in steps {
                let changes = try await send(step.door)?.changes ?? ""
                #expect(changes.contains(step.changes) && !changes.contains("s3cret"), "\(step.door.line): \(changes)")
            }
        }
    }

    /// Workers have no request, so other tests prove that a `Deny` binds them.
    private enum Proof {
        case test(String, in: String)
        case unneeded(because: String)
    }

    private static let workers: [String: Proof] = [
        "ContainerSync": .test("test_container_sync", in: "swift_api/test_swift_policies.py"),
        "ReplicationWorker": .test("test_a_deny_binds_replication_to_a_ringfort", in: "sites/test_s3_remote_faults.py"),
        "NotificationWorker": .test("test_a_rule_acts_as_its_author", in: "s3_api/test_s3_replication.py"),
        "InventoryWorker": .test(
            "test_a_deny_for_the_author_stops_lists_and_expiry", in: "s3_api/test_s3_inventory.py"),
        "LifecycleWorker": .test(
            "test_a_deny_for_the_author_stops_lists_and_expiry", in: "s3_api/test_s3_inventory.py"),
        "AccountReaper": .unneeded(because: "It finishes deletions that the gate has admitted."),
        "UploadSweeper": .unneeded(because: "It finishes or cleans up after writes that the gate has admitted."),
        "SnapshotWorker": .unneeded(because: "It frees what deletions have left, and no policy may stop a schedule."),
        "FillWorker": .unneeded(because: "It copies into a bucket what that already shows."),
        "ConversionWorker": .unneeded(because: "It stores the same bytes elsewhere, as a request has asked."),
        "RuleWorker": .unneeded(because: "It only takes note of denials, and touches no object."),
        "SiteWorker": .unneeded(because: "An operator links the sites, and the policies travel with the objects."),
        "SiteExchange": .unneeded(because: "It exchanges users and settings, and no object."),
        "UsageWorker": .unneeded(because: "It adds up sizes, and touches no object of a user."),
        "UpgradeWorker": .unneeded(because: "It changes the form of settings, and touches no object."),
        "ShardWorker": .unneeded(because: "It moves the rows of listings, and touches no object."),
        "FencedRecords": .unneeded(because: "It finishes writes and expiries that the gate has admitted."),
        "RowForwarder": .unneeded(because: "It passes on the rows of writes that the gate has admitted."),
        "ListingRepair": .unneeded(because: "An operator runs it, and it writes only listings."),
        "BucketComparison": .unneeded(because: "An operator runs it, and only replication sends objects."),
        "BucketCatalog": .unneeded(because: "It reads settings for the operator's backup targets, and no object."),
    ]

    /// A worker is a class that other modules can start, or a type that is named like one.
    @Test func everyWorkerHasAProof() throws {
        let root = (0..<4).reduce(URL(filePath: #filePath)) { url, _ in url.deletingLastPathComponent() }
        func read(_ path: String) throws -> String {
            try String(contentsOf: root.appending(path: path), encoding: .utf8)
        }
        let folder = "Sources/Proxy/Workers/"
        var found: Set<String> = []
        for path in try FileManager.default.subpathsOfDirectory(atPath: root.appending(path: folder).path)
        where path.hasSuffix(".swift") {
            for line in try read(folder + path).split(separator: "\n") where line.first?.isLetter == true {
                let words = line.split { !$0.isLetter && !$0.isNumber }
                guard let kind = words.firstIndex(where: { ["class", "struct", "actor", "enum"].contains($0) }) else {
                    continue
                }
                let name = words[kind + 1]
                let isNamed = ["Worker", "Reaper", "Sweeper", "Repair"].contains { name.hasSuffix($0) }
                if isNamed || words[0] == "package" && words[kind] == "class" { found.insert(String(name)) }
            }
        }
        #expect(found == Set(Self.workers.keys), "Unmatched workers: \(found.symmetricDifference(Self.workers.keys))")
        for case (let worker, .test(let name, let file)) in Self.workers {
            let exists = try read("Tests/Integration/" + file).contains("def \(name)(")
            #expect(exists, "\(worker): \(file) has no \(name)")
        }
    }

    @Test(arguments: [Door.s3("PUT /main/new"), .swift("putObject", "PUT /main/new")])
    func aDisconnectDuringTheBodyStoresNothingAndEndsTheHandler(at door: Door) async throws {
        try await TestProxy.run { proxy in
            var trial = Trial(door: door, proxy: proxy)
            try await trial.prepare()
            let before = try await proxy.contents()
            let head = door.request(by: .owner)
                .replacing("Content-Length: 0", with: "Content-Length: 2000000\r\nExpect: 100-continue")
            let (channel, input) = try await proxy.connect()
            try await channel.writeAndFlush(ByteBuffer(string: head))
            let interim = await input.first { _ in true }
            try #require(interim?.hasPrefix("HTTP/1.1 100") == true, "\(trial): \(interim ?? "no response")")
            var isReleased: Bool { proxy.observer.state.withLock { $0.request == nil } }
            #expect(!isReleased)

            try await channel.writeAndFlush(ByteBuffer(repeating: 1, count: 1_000_000))
            try await channel.close()
            try await proxy.observer.state.withLock { $0.closed }?.get()
            // Each round trip to the devices lets the work that was under way end.
            for _ in 0..<1000 where !isReleased { _ = try await proxy.contents() }
            #expect(isReleased, "\(trial): the handler still has its request")
            #expect(try await proxy.contents() == before)
        }
    }
}

enum Guard: CaseIterable {
    case stranger, anonymous, deny, readOnly, rateLimit
    case byteQuota, chunkedQuota, countQuota, encryption, encryptionOfSegments
    case auditOfChange, auditOfObject
    case denyOfSecond, rateLimitOfSecond, auditOfSecond

    /// Why it does not apply to a door; `nil` if it does.
    func exemption(of door: Door) -> String? {
        func unless(_ applies: Bool, _ reason: String) -> String? { applies ? nil : reason }
        guard door.method != "OPTIONS" else { return "A preflight request has no credentials, and gets no data." }
        let depth = door.line.prefix { $0 != "?" }.split(separator: "/").count - 1
        let isForSignersAccount = door.route.hasPrefix("S3 GET service") || door.route == "S3 PUT bucket"
        let isAboutObjects =
            depth == 2 || door.credential == .website || door.creates != nil
            || ["S3 POST bucket?delete", "Swift bulkDelete"].contains(door.route)
        let storesBytes = [.upload, .form, .copy].contains(door.creates)
        return switch self {
        case .anonymous: unless(!door.line.hasPrefix("GET /?"), "Without a signature it is no S3 request.")
        case .rateLimit: nil
        case .stranger:
            unless(!isForSignersAccount, "It acts on the stranger's own account.")
                ?? unless(door.credential != .website, "A website knows no users.")
        case .deny:
            unless(!isForSignersAccount && !door.line.hasSuffix(" /"), "There is no bucket to have a policy.")
                ?? unless(
                    !door.route.hasPrefix("S3 GET bucket?snapshot") && door.route != "S3 POST bucket?snapshot-restore",
                    "A new policy must not keep the owner from a restore.")
        case .readOnly: unless(door.isWrite, "It only reads.")
        case .byteQuota: unless(storesBytes, "It stores no bytes of an object.")
        case .chunkedQuota: unless([.upload, .form].contains(door.creates), "Its body has no bytes of an object.")
        case .countQuota:
            unless(door.creates != nil, "It creates no object.")
                ?? unless(door.creates != .uploadRecord && !door.line.contains("partNumber"), "The completion counts.")
        case .encryption:
            unless(storesBytes || [.completion, .uploadRecord].contains(door.creates), "It has no bytes of its own.")
        case .encryptionOfSegments: unless(door.creates == .manifest, "It creates no manifest.")
        case .auditOfChange: unless(door.isWrite && !isAboutObjects, "It changes no configuration.")
        case .auditOfObject: unless(isAboutObjects, "It reads and writes no object.")
        case .denyOfSecond, .rateLimitOfSecond, .auditOfSecond: unless(door.hasSecond, "It reaches no second object.")
        }
    }
}

/// One door of one store.
struct Trial: CustomStringConvertible {
    let door: Door
    let proxy: TestProxy
    var values: [String: String] = [:]

    static let guestACLs = ["X-Container-Read".bytes: "stranger", "X-Container-Write".bytes: "stranger"]

    var description: String { door.testDescription }

    // MARK: Preparation

    /// - Parameter admitsGuest: whether the stranger may read and write in `main`.
    mutating func prepare(isAudited: Bool = false, isEncrypted: Bool = false, admitsGuest: Bool = false) async throws {
        for bucket in ["other", "main"] {
            try await step(.s3("PUT /\(bucket)"))
            var items = ["X-Container-Meta-Temp-Url-Key".bytes: Door.key, "X-Container-Sync-Key".bytes: Door.key]
            if isAudited { items["X-Container-Meta-Audit-Objects".bytes] = "true" }
            if bucket == "main", isEncrypted { items[S3Item.encryption] = "AES256" }
            if bucket == "main", admitsGuest { items.merge(Self.guestACLs) { $1 } }
            try await proxy.set(items, of: bucket)
            if door.needs.contains(.versions) {
                try await step(.s3("PUT /\(bucket)?versioning", body: Door.versioning))
            }
            guard !door.needs.contains(.emptyBucket) else { continue }
            let head = try await step(.s3("PUT /\(bucket)/key", body: Door.payload)).head
            values["version"] = head.firstMatch(of: /x-amz-version-id: (\S+)/.ignoresCase()).map { String($0.1) }
        }
        for need in door.needs {
            switch need {
            case .emptyBucket, .versions: break
            case .lock: try await step(.s3("PUT /main?object-lock", body: Door.lock))
            case .upload:
                let body = try await step(.s3("POST /main/new?uploads"), by: admitsGuest ? .stranger : .owner).body
                values["upload"] = body.firstMatch(of: /<UploadId>(\w+)/).map { String($0.1) }
            case .part: try await step(.s3("PUT /main/new?uploadId={upload}&partNumber=1", body: Door.payload))
            case .symlink: try await step(.swift("putSymlink", "PUT /main/link", ["X-Symlink-Target": "other/key"]))
            case .manifest:
                try await step(.swift("putManifest", "PUT /main/large?multipart-manifest=put", body: Door.manifest))
                values["manifest"] = try await step(.swift("getObject", "GET /main/large?multipart-manifest=get")).body
            }
        }
        for earlier in door.after { try await step(earlier) }
    }

    @discardableResult
    private func step(_ step: Door, by user: TestProxy.User = .owner) async throws -> TestProxy.Response {
        let response = try await proxy.send(step.request(by: user, values: values))
        try #require(step.success.contains(response.status), "\(self), preparing with \(step.line): \(response)")
        return response
    }

    // MARK: Guards

    /// Sets a guard that refuses requests, sends the request, and lifts the guard.
    func expectRefusal(by rule: Guard) async throws {
        let (name, tooLarge, slowDown) = ("\(rule)", door.isS3 ? 400 : 413, door.isS3 ? 503 : 498)
        func expect(_ statuses: [Int], with items: [[UInt8]: String], of bucket: String = "main", saying: String = "")
            async throws
        {
            let old = try await proxy.set(items, of: bucket)
            try await expectRefusal(name, statuses, by: door.sender, isChunked: rule == .chunkedQuota, saying: saying)
            try await proxy.set(old, of: bucket)
        }
        func deny(_ bucket: String) -> [[UInt8]: String] {
            [S3Item.policy: Door.policy("Allow", "Deny", on: bucket), S3Item.policyBindsOwner: "True"]
        }
        // A large object that cannot use its first segment reads like one that has lost it.
        let lost = door.line == "GET /main/large" ? [409] : []
        let quota = door.isS3 ? "quota" : ""
        switch rule {
        case .stranger:
            try await expectRefusal(name, door.isS3 || door.credential == .token ? [403] : [401], by: .stranger)
        case .anonymous where door.credential == .website: try await expect([403], with: [S3Item.policy: ""])
        case .anonymous: try await expectRefusal(name, door.isS3 ? [403] : [401], by: nil)
        case .deny: try await expect([403], with: deny("main"))
        case .denyOfSecond: try await expect([403] + lost, with: deny("other"), of: "other")
        case .readOnly:
            try await proxy.configure(["read-only": "yes"])
            try await expectRefusal(name, [405], by: door.sender)
        case .rateLimit:
            try await exhaustLimit(.account, "AUTH_owner")
            try await expectRefusal(name, [slowDown], by: door.sender)
        case .rateLimitOfSecond:
            try await exhaustLimit(.bucket, "AUTH_owner/other")
            try await expectRefusal(name, [slowDown] + lost, by: door.sender)
        case .byteQuota, .chunkedQuota:
            // `main/key` leaves room for half of the payload, so only the real length is too much.
            try await expect([tooLarge], with: ["X-Container-Meta-Quota-Bytes".bytes: "150"], saying: quota)
        case .countQuota: try await expect([tooLarge], with: ["X-Container-Meta-Quota-Count".bytes: "1"], saying: quota)
        case .encryptionOfSegments: try await expect([400], with: [S3Item.encryption: "AES256"], saying: "encrypt")
        case .auditOfChange: if door.sender != .reseller { try await expectRefusalOverBudget() }
        case .encryption, .auditOfObject, .auditOfSecond: return
        }
        try await proxy.configure([:])
    }

    /// What would get a record is not done while the project is over its share of the audit log.
    func expectRefusalOverBudget() async throws {
        proxy.observer.isOverBudget.withLock { $0 = true }
        defer { proxy.observer.isOverBudget.withLock { $0 = false } }
        try await expectRefusal("the audit log's budget", [door.isS3 ? 503 : 498], by: door.sender)
    }

    /// Sets a limit of one request a second, and charges it for the next five minutes.
    private func exhaustLimit(_ scope: TrafficRules.Scope, _ name: String) async throws {
        let limit = scope.value(of: TrafficLimit(requests: 1), for: name)
        try await proxy.configure([scope.setting(for: name): limit, "rate-limit.longest-wait": "0"])
        _ = proxy.gateway.rates.withLedger { $0.takeReport() }
        try await step(.swift("getContainer", "HEAD /other"))
        proxy.gateway.rates.withLedger { ledger in
            let (costs, now) = (ledger.takeReport(), Int(NIODeadline.now().uptimeNanoseconds))
            for _ in 0..<300 { _ = ledger.charge(costs, now: now) }
        }
    }

    // MARK: Expectations

    func expectRefusal(
        _ rule: String, _ statuses: [Int], by user: TestProxy.User?, isChunked: Bool = false, saying word: String = ""
    ) async throws {
        let before = try await proxy.contents()
        let response = try await send(rule, by: user, isChunked: isChunked)
        let givesReason = word.isEmpty || response.body.lowercased().contains(word)
        #expect(statuses.contains(response.status) && givesReason, "\(self), \(rule): not \(statuses) but \(response)")
        #expect(!response.body.contains(Door.payload), "\(self), \(rule): the object was sent: \(response)")
        let changes = try await proxy.contents().symmetricDifference(before)
        #expect(changes.isEmpty, "\(self), \(rule): the store has changed after \(response): \(changes.sorted())")
    }

    /// Returns whether each name that it has created is encrypted.
    func expectSuccess(_ rule: String, by user: TestProxy.User, isChunked: Bool = false) async throws -> [String: Bool]
    {
        let before = door.creates == nil ? nil : try await proxy.encryption()
        let response = try await send(rule, by: user, isChunked: isChunked)
        #expect(door.success.contains(response.status), "\(self), \(rule): no success but \(response)")
        guard let before else { return [:] }
        let created = try await proxy.encryption().filter { before[$0.key] == nil }
        #expect(!created.isEmpty, "\(self), \(rule): nothing was created by \(response)")
        return created
    }

    func expectRecord(_ rule: Guard, where matches: (AuditRecord) -> Bool) {
        let records = proxy.observer.records
        let isRecorded = records.contains(where: matches)
        #expect(isRecorded, "\(self), \(rule): only \(records.map { $0.line(microseconds: 0, serial: 0).text })")
    }

    private func send(_ rule: String, by user: TestProxy.User?, isChunked: Bool) async throws -> TestProxy.Response {
        let response = try await proxy.send(door.request(by: user, values: values, isChunked: isChunked))
        // Without a token, a plain read is a browser's.
        let isBrowser = user == nil && ["Swift getObject", "Swift getContainer"].contains(door.route)
        let route = isBrowser ? door.route.replacing("get", with: "browse") : door.route
        #expect(response.route == route, "\(self), \(rule): another route has responded with \(response)")
        return response
    }
}
