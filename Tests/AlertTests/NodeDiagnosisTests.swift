import ClusterMap
import PlatformKit
import Testing

@testable import Diagnostics

struct NodeDiagnosisTests {
    private var nodes = ["a", "b", "c"].map { name in
        NodeView(
            node: MapNode(
                id: "id-\(name)", name: name, host: "\(name).test", storagePort: 1, apiPort: 2, role: .all, region: 1,
                zone: 1))
    }
    private var reports = ["a": NodeDiagnosis(), "b": NodeDiagnosis(), "c": NodeDiagnosis()]

    private var messages: [String] { NodeDiagnosis.findings(reports, of: nodes).map { $0.message } }

    @Test mutating func anAddressThatLeadsElsewhereIsReportedOnce() {
        #expect(messages.isEmpty)
        reports["a"]?.otherNodes = ["id-b": "id-c"]
        #expect(messages == ["Node b is unreachable from a: port 1 of b.test leads to node c."])
        nodes[1].otherNode = "id-c"
        #expect(messages.isEmpty)
    }

    @Test mutating func programsThatSeveralNodesRejectAreOneProblem() {
        reports["a"]?.outdatedPeers = ["10.0.0.7"]
        reports["b"]?.outdatedPeers = ["10.0.0.7", "10.0.0.3"]
        #expect(messages.count == 1)
        #expect(messages.first?.hasSuffix("before 1.0 was rejected from 10.0.0.3, 10.0.0.7.") == true)
    }

    @Test mutating func nodesWithDifferentCoordinatorsShareNoLimits() {
        reports["a"]?.coordinator = "id-a"
        reports["b"]?.coordinator = "id-a"
        reports["c"]?.coordinator = "id-b"
        #expect(messages.isEmpty)
        reports["c"]?.hasLimitedTraffic = true
        #expect(messages == ["Each of these groups of nodes allows the whole rate of every limit: a, b; c."])
        reports["c"]?.coordinator = "id-a"
        #expect(messages.isEmpty)
    }

    @Test mutating func aBucketsNameStaysText() {
        reports["a"]?.blockedLogBuckets = ["AUTH_a/x\ny"]
        #expect(messages.first?.hasPrefix(#"Access logs cannot be written to "AUTH_a/x\ny"."#) == true)
    }
}
