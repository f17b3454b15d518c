import Access
import ClusterMap
import Daemon
import Diagnostics
import LocalNode
import Monitoring
import RemoteCalls
import StorageWire

/// What one run of the cluster's checks knows. It asks the nodes each question at most once. Its calls block.
final class Survey {
    let directory: ClusterDirectory
    let freshness: Freshness
    let client: ClusterClient
    let calls: CallClient
    let map: ClusterMap
    private let identity: ClusterIdentity
    private let own: MapNode?
    private var knownNodes: [NodeView]?
    private var knownWorkers: [String: [WorkerReport]]?
    private var knownDiagnoses: [String: NodeDiagnosis]?

    init(_ directory: ClusterDirectory, _ identity: ClusterIdentity, _ address: NodeFile, _ freshness: Freshness) throws
    {
        let member = try MemberFile.open(directory)
        let client = ClusterClient(client: try NodeClient(of: directory, identity: identity), node: address)
        let map: ClusterMap
        do { map = try client.map() } catch {
            client.client.close()
            throw error
        }
        self.directory = directory
        self.identity = identity
        self.freshness = freshness
        self.client = client
        self.map = map
        calls = CallClient(client.client, identity: identity)
        own = member.flatMap { map.node($0.node) }
    }

    deinit { client.client.close() }

    /// This node's data directory, for the commands that any node can run.
    var data: String { directory.path }

    var nodes: [NodeView] {
        get throws {
            if let knownNodes { return knownNodes }
            var views = try NodeView.all(map, client)
            if let index = views.firstIndex(where: { $0.node.id == own?.id }) { views[index].data = data }
            knownNodes = views
            return views
        }
    }

    /// By the id of the node.
    func workers() throws -> [String: [WorkerReport]] {
        var reachable = map
        reachable.nodes = try nodes.filter { $0.status != nil }.map(\.node)
        let workers = try knownWorkers ?? client.workers(reachable)
        knownWorkers = workers
        return workers
    }

    /// By the name of the node.
    func diagnoses() throws -> [String: NodeDiagnosis] {
        let diagnoses = try knownDiagnoses ?? NodeDiagnosis.ask(nodes, calls)
        knownDiagnoses = diagnoses
        return diagnoses
    }

    func users() throws -> UserFile { try directory.users(identity).load() }

    /// Adds what the other nodes' own checks have found, and notes their data directories in `nodes`.
    func askOtherNodes(for outcome: inout HealthCheck.Outcome) throws {
        var views = try nodes
        defer { knownNodes = views }
        let asked = views.indices.filter { views[$0].node.id != own?.id && views[$0].standing != nil }
        // Nobody waits for a run that a scrape has started.
        let replies = try calls.ask(
            all: asked.map { views[$0].node }, HealthService.nodeCall, freshness == .cached ? .recent : freshness)
        var seen: Set<String> = []
        for (index, reply) in zip(asked, replies) {
            let name = views[index].node.name
            switch reply {
            case .success(let report):
                views[index].data = report.data
                outcome.relayed += report.findings.filter { $0.node != nil || seen.insert($0.message).inserted }
                    .map { $0.relayed(from: name) }
            case .failure(let error):
                let finding = HealthService.finding(forSilenceOf: "Node \(name)", error, formats: map.formats)
                outcome.findings.append(finding.about([name]).on(name))
            }
        }
    }

    /// Says where to run a fix with a data directory, unless all nodes have the same one.
    func placingAdvice(_ findings: [Finding]) -> [Finding] {
        guard let own, map.nodes.count > 1 else { return findings }
        let places = knownNodes?.map { (name: $0.node.name, data: $0.data) } ?? [(own.name, data)]
        guard places.count == 1 || places.contains(where: { $0.data != data }) else { return findings }
        return findings.map { finding in
            func isNamed(_ data: String) -> Bool {
                ["`", " "].contains { finding.fix.contains("--data \(Quoting.shell(data))\($0)") }
            }
            let named = places.filter { isNamed($0.data) }.map(\.name)
            guard let node = [finding.node, own.name].first(where: named.map(Optional.some).contains) ?? named.first
            else { return finding }
            return finding.advising("The commands are for node \(node).")
        }
    }
}
