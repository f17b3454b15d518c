import ClusterMap
import Daemon
import PlatformKit
import StorageWire
import Testing

@testable import Diagnostics

struct UpgradeStatusTests {
    private let nodes = [("new", "\(FormatLevel.current).1"), ("old", "1.0.0"), ("down", "")].map { name, version in
        var view = NodeView(
            node: MapNode(id: name, name: name, host: name, storagePort: 1, apiPort: 2, role: .all, region: 1, zone: 1))
        guard !version.isEmpty else { return view }
        view.standing = MapStanding(node: Array(name.utf8), version: 1, clock: 0)
        view.program = ProgramReport(version: version, build: "", wire: WireVersion.spoken)
        return view
    }

    @Test func olderAndUnreachableNodesHoldTheFinishBack() {
        let status = UpgradeStatus(formats: .release1, nodes: nodes)
        #expect(status.obstacles == ["old runs 1.0.0", "down is unreachable"])
        #expect(status.findings(finish: "").map { "\($0.check) \($0.isProblem)" } == ["upgrade-unfinished false"])
        #expect(status.findings(finish: "").first?.message.hasSuffix("formats of 1.0.") == true)
    }

    @Test func anOlderNodeIsAProblemAfterTheFinish() {
        let findings = UpgradeStatus(formats: .current, nodes: nodes).findings(finish: "")
        #expect(findings.map { "\($0.check) \($0.isProblem)" } == ["node-outdated true"])
    }
}
