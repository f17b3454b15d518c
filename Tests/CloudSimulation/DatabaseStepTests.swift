import JSON
import PlatformKit
import SQL
import TestRun
import TestWorld
import Testing

@testable import BlockStorage
@testable import Databases

/// Fails, crashes and repeats every step of every operation of the database service.
struct DatabaseStepTests {
    /// One request that begins an operation.
    struct Case: Sendable, CustomTestStringConvertible {
        let testDescription, kind: String
        let prepare: @Sendable (DatabaseOwner) throws -> Scenario.Request
        var archives: Bool { testDescription.hasSuffix("to a time") }

        init(
            _ kind: String, _ variant: String = "",
            _ prepare: @escaping @Sendable (DatabaseOwner) throws -> Scenario.Request
        ) {
            testDescription = variant.isEmpty ? kind : "\(kind) \(variant)"
            self.kind = kind
            self.prepare = prepare
        }

        /// A request about a new instance.
        init(_ kind: String, on request: @escaping @Sendable (DatabaseOwner, String) throws -> Void) {
            self.init(kind) { owner in
                let id = try owner.newInstance()
                return { try request(owner, id) }
            }
        }
    }

    private static let creations: [Case] = [
        Case("create") { owner in { try owner.create(["locality": "affinity", "databases": [["name": "shop"]]]) } },
        Case("create", "as a replica") { owner in
            let primary = try owner.newInstance()
            return { try owner.create(["replica_of": .string(primary)]) }
        },
        Case("create", "from a backup") { owner in
            let backup = try owner.newBackup()
            return { try owner.create(["restorePoint": ["backupRef": .string(backup)]]) }
        },
    ]

    private static let restores: [Case] = [
        Case("create", "to a time") { owner in
            let source = try owner.newArchivedInstance()
            return { try owner.create(["restorePoint": ["instance": .string(source), "time": "latest"]]) }
        },
        Case("create", "from the trash") { owner in
            let id = try owner.newInstance()
            let (volume, item) = (try owner.instance(id).volumeID, try owner.trashed(id))
            return {
                try owner.restoreFromTrash(item)
                try owner.cloud.finishOperations()
                // A restore that has failed can be repeated.
                owner.databases.inject = { _, _ in }
                if try owner.instance(id).hasFailed { try owner.restoreFromTrash(item) }
                try owner.cloud.finishOperations()
                #expect(try owner.instance(id).volumeID == volume && owner.cloud.trash().isEmpty)
            }
        },
        Case("restore", "to a time") { owner in
            let id = try owner.newArchivedInstance()
            let volume = try owner.instance(id).volumeID
            return {
                try owner.act(on: id, "restore", ["time": "latest"])
                try owner.cloud.finishOperations()
                #expect(try owner.cloud.trash().count == (owner.instance(id).volumeID == volume ? 0 : 1))
            }
        },
    ]

    private static let changes: [Case] = [
        Case("delete", on: { try $0.delete($1) }), Case("restart", on: { try $0.act(on: $1, "restart") }),
        Case("reboot", on: { try $0.act(on: $1, "reboot") }), Case("stop", on: { try $0.act(on: $1, "stop") }),
        Case("resizeFlavor", on: { try $0.act(on: $1, "resize", ["flavorRef": "2"]) }),
        Case("resizeVolume", on: { try $0.act(on: $1, "resize", ["volume": ["size": 2]]) }),
        Case("rebuild", on: { try $0.act(on: $1, "rebuild", ["image_id": .string($0.tenant.image)]) }),
        // The request waits for the operation, and fails with it or with its node.
        Case("changeAccess", on: { try? $0.change($1, ["access": ["allowed_cidrs": ["10.1.0.0/16"]]]) }),
        Case("backup", on: { try $0.backUp($1) }),
        Case("deleteBackup") { owner in
            let backup = try owner.newBackup()
            return { try owner.databases.send("DELETE", "backups/\(backup)") }
        },
    ]

    private static let roles: [Case] = [
        Case("promote") { owner in
            let pair = try owner.newPair()
            return { try owner.act(on: pair.replica, "promote_to_replica_source") }
        },
        Case("assumeRole") { owner in
            let pair = try owner.newPair()
            return { try owner.change(pair.replica, ["replica_of": ""]) }
        },
        Case("eject") { owner in
            let pair = try owner.newPair()
            try owner.breakEngine(of: pair.primary)
            return { try owner.act(on: pair.primary, "eject_replica_source") }
        },
    ]

    private static let cases = creations + restores + changes + roles

    @Test(arguments: SimulatedCloud.chosen(cases))
    func anOperationSurvivesAFaultAtEachStep(_ scenario: Case) throws {
        let owner = try DatabaseOwner(seed: TestRun.seed, archives: scenario.archives)
        defer { owner.databases.close() }
        try StepFaults.everywhere(in: scenario.kind) { faults in
            let request = try scenario.prepare(owner)
            owner.databases.inject = faults.inject
            try request()
            try owner.cloud.finishOperations()
            owner.databases.inject = { _, _ in }
            let inconsistencies = try owner.inconsistencies(areRunning: scenario.kind != StopEngine.kind)
            #expect(inconsistencies == [], faults.comment)
            let leaks = try owner.leaks()
            try #require(leaks == [], faults.comment)
        }
        let objects = try owner.cloud.leakedObjects(deleting: owner.tenant.image)
        #expect(objects == [])
    }

    /// The steps that release 1.0 knows, for the operations that have gained some since.
    private static let releasedSteps: [String: [String]] = {
        let roles = ["promote", "await primary", "follow", "await replicas", "admit", "finish"]
        return [
            "create": [
                "project", "port", "access", "snapshot", "volume", "delete snapshot", "server", "prepare", "populate",
                "finish",
            ],
            "rebuild": ["stop", "server", "start", "finish"], "deleteBackup": ["delete", "finish"],
            "promote": ["begin", "demote", "catch up"] + roles, "assumeRole": roles,
            "eject": ["fence", "choose"] + roles,
        ]
    }()

    @Test func anOperationHasOnlyStepsOfRelease1UntilTheUpgradeIsFinished() throws {
        let owner = try DatabaseOwner(seed: 1)
        defer { owner.databases.close() }
        owner.cloud.isUpgradeFinished = false
        var reached: [String: Set<String>] = [:]
        owner.databases.inject = { point, _ in reached[point.kind, default: []].insert(point.step ?? "fail") }
        for scenario in Self.changes + Self.roles where Self.releasedSteps[scenario.kind] != nil {
            try scenario.prepare(owner)()
            try owner.cloud.finishOperations()
            #expect(try owner.leaks() == [])
        }
        for (kind, steps) in Self.releasedSteps { #expect(reached[kind] == Set(steps), "\(kind)") }
    }

    @Test func everyOperationHasACase() {
        #expect(Set(InstanceOperations.all.map { $0.kind }) == Set(Self.cases.map(\.kind)))
    }

    @Test func aVolumeThatCannotBeDeletedIsRetriedWithPauses() throws {
        let owner = try DatabaseOwner(seed: 1)
        defer { owner.databases.close() }
        let id = try owner.newInstance()
        // Otherwise the volume goes into the trash.
        owner.cloud.isUpgradeFinished = false
        var attempts = 0
        owner.cloud.inject = { [cloud = owner.cloud] point, _ in
            guard !point.isUndoing, point.step == "deleteVolume", try cloud.servers().isEmpty else { return }
            attempts += 1
            throw Fault(500, "Injected.")
        }
        try owner.delete(id)
        owner.cloud.time.run(upTo: .seconds(5))
        #expect((2...30).contains(attempts))
        owner.cloud.inject = { _, _ in }
        let leaks = try owner.leaks()
        #expect(leaks == [])
    }

    @Test func waitingForASlowGuestRunsNoStepAndADeletionEndsIt() throws {
        let owner = try DatabaseOwner(seed: 1)
        defer { owner.databases.close() }
        owner.databases.engines.delay = { .seconds(600) }
        let id = try owner.create()
        owner.cloud.time.run(upTo: .seconds(10))
        var steps: [String?] = []
        owner.databases.inject = { point, _ in steps.append(point.step) }
        owner.cloud.time.run(upTo: .seconds(30))
        #expect(steps == [])
        try owner.delete(id)
        #expect(try owner.cloud.time.run(upTo: .seconds(1)) { try owner.databases.instances().isEmpty })
        #expect(try owner.leaks() == [])
    }
}
