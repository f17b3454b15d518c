import Foundation
import Testing

@testable import Simulation

/// What the bucket simulation reaches, and why it leaves the rest out.
struct BucketCoverageTests {
    /// The handlers of changing requests that no client of the simulation sends.
    private static let unsimulated: [(reason: String, handlers: Set<String>)] = [
        (
            "It sets an item of the bucket that no write or deletion reads, in the same way as a lifecycle rule.",
            [
                "S3BucketTagsPut", "S3BucketTagsDelete", "S3CORSPut", "S3CORSDelete", "S3WebsitePut", "S3WebsiteDelete",
                "S3PayerPut",
            ]
        ),
        (
            "It decides who may do what, and the simulation has one user.",
            [
                "S3BucketACLPut", "S3ObjectACLPut", "S3PolicyPut", "S3PolicyDelete", "S3PublicAccessPut",
                "S3PublicAccessDelete", "S3OwnershipPut", "S3OwnershipDelete",
            ]
        ),
        (
            "Keys come from the system's randomness, so a seed would not repeat.",
            ["S3EncryptionPut", "S3EncryptionDelete"]
        ),
        ("The names of access logs come from the system's randomness.", ["S3LoggingPut"]),
        ("The final checks need the rule until the end.", ["S3ReplicationDelete", "S3InventoryDelete"]),
        ("It parses another kind of body, and then writes as a PUT does.", ["S3FormPost", "FormPost", "ArchivePut"]),
        (
            "It deletes each object as a DELETE does, and its response does not name the delete markers.",
            ["BulkDelete", "ManifestDelete", "ManifestDeleteAtOnce"]
        ),
        ("The first simulation creates, deletes and reaps accounts.", ["AccountWrite", "AccountDelete"]),
        ("It is always refused.", ["VersionPost"]),
    ]

    /// The handlers in the lines of the two APIs' routing that name a method which changes something.
    private static func changingHandlers() throws -> Set<String> {
        let root = "/" + #filePath.split(separator: "/").dropLast(3).joined(separator: "/")
        var handlers: Set<String> = []
        for path in ["S3API/S3Operation.swift", "SwiftAPI/SwiftEntry.swift"] {
            let text = try String(contentsOfFile: "\(root)/Sources/Proxy/\(path)", encoding: .utf8)
            for route in text.split(separator: /\n +(?:case |default:|private func )/) where route.hasPrefix("(") {
                guard route.prefix(while: { $0 != ":" }).contains(/\.(?:put|post|delete|copy)\b/) else { continue }
                handlers.formUnion(route.matches(of: /(\w+)\.self/).map { String($0.1) })
            }
        }
        return handlers
    }

    @Test func everyPairOfFeaturesMeetsAndEveryChangingOperationIsSimulatedOrListed() throws {
        let features = BucketFeature.allCases
        // Replication needs versioning, which ends container sync.
        var unmet = Set(features.flatMap { first in features.map { Set([first, $0]) } })
            .subtracting([[.suspension, .secondSite], [.containerSync, .secondSite]])
        var unreached = try Self.changingHandlers()
        let listed = Set(Self.unsimulated.flatMap(\.handlers))
        #expect(listed.subtracting(unreached) == [], "These are listed, but no route has them.")
        unreached.subtract(listed)
        for seed: UInt64 in 1...300 where !unmet.isEmpty || !unreached.isEmpty {
            var random = SeededGenerator(seed: seed)
            // A pair that has not met yet, among half of the other features.
            let pair = unmet.min { $0.map(\.rawValue).sorted().lexicographicallyPrecedes($1.map(\.rawValue).sorted()) }
            let chosen = Set(features.filter { _ in Bool.random(using: &random) }).union(pair ?? [])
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
