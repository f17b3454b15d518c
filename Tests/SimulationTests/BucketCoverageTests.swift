import Proxy
import ProxyRouter
import Testing

@testable import Simulation

/// What the bucket simulation reaches, and why it leaves the rest out.
struct BucketCoverageTests {
    /// The routes of changing requests that no client of the simulation sends.
    private static let unsimulated: [(reason: String, handlers: Set<String>)] = [
        ("It grants access to other users, and the simulation has one.", ["S3 PUT bucket?acl", "S3 PUT object?acl"]),
        ("The names of access logs come from the system's randomness.", ["S3 PUT bucket?logging"]),
        ("The final checks need the rule until the end.", ["S3 DELETE bucket?replication"]),
        (
            "It parses another kind of body, and then writes as a PUT does.",
            ["S3 POST bucket", "Swift postForm", "Swift extractArchive"]
        ),
        (
            "It deletes each object as a DELETE does, and its response does not name the delete markers.",
            ["Swift bulkDelete", "Swift deleteManifest", "Swift deleteManifestLater"]
        ),
        (
            "The first simulation creates, deletes and reaps accounts.",
            ["Swift putAccount", "Swift deleteAccount"]
        ),
        (
            "A schedule only takes and deletes snapshots, as the simulated clients do.",
            Set(["PUT", "POST", "DELETE"].map { "S3 \($0) bucket?snapshot-schedules" })
        ),
        ("It is always refused.", ["Swift postVersion"]),
    ]

    @Test func everyPairOfFeaturesMeetsAndEveryChangingOperationIsSimulatedOrListed() throws {
        // One disk differs from one copy only in the number of nodes.
        let features = BucketFeature.allCases.filter { $0 != .oneDisk }
        // Replication needs versioning, which ends container sync.
        var unmet = Set(features.flatMap { first in features.map { Set([first, $0]) } })
            .subtracting([[.suspension, .secondSite], [.containerSync, .secondSite]])
            .subtracting(features.flatMap { first in first.excluded.map { Set([first, $0]) } })
        var unreached = Set(ProxyRouter.routes.filter(\.isWrite).map(\.name))
        let listed = Set(Self.unsimulated.flatMap(\.handlers))
        #expect(listed.subtracting(unreached) == [], "These are listed, but no route has them.")
        unreached.subtract(listed)
        for seed: UInt64 in 1...300 where !unmet.isEmpty || !unreached.isEmpty {
            var random = SeededGenerator(seed: seed)
            // A pair that has not met yet, among half of the other features.
            let pair = unmet.min { $0.map(\.rawValue).sorted().lexicographicallyPrecedes($1.map(\.rawValue).sorted()) }
            let others = features.filter { Bool.random(using: &random) && $0.excluded.isDisjoint(with: pair ?? []) }
            let chosen = Set(others).union(pair ?? [])
            let wanted =
                pair?.isDisjoint(with: [.suspension, .containerSync]) == false
                ? chosen.subtracting([.secondSite]) : chosen
            let simulation = try BucketSimulation(seed: seed, features: wanted)
            let names = wanted.map(\.rawValue).sorted().joined(separator: " ")
            #expect(simulation.brokenPromise()?.description == nil, "--seed \(seed) --features \(names)")
            unmet = unmet.filter { !$0.isSubset(of: simulation.usedFeatures) }
            unreached.subtract(simulation.handlerNames)
            #expect(listed.intersection(simulation.handlerNames) == [], "These are simulated, and need no reason.")
        }
        #expect(unmet == [])
        #expect(unreached == [], "Send these in BucketWorkload, or list them here with a reason.")
    }
}
