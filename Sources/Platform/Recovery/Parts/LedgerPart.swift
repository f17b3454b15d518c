import Access
import CloudBackups
import ClusterMap
import Daemon
import Diagnostics
import Identities
package import JSON
package import LocalNode
package import PlatformKit

/// The credential ledger in a copy: who made each lasting credential, deleted ones included, and its last use.
package struct LedgerPart: CopyPart {
    package let name = "ledger"
    package let title = "the makers and last uses of credentials"

    private let node: RunningNode

    private static let maxFileBytes = 256 << 20
    private static let recordsPerBatch = 1000

    package init(_ directory: ClusterDirectory) { node = RunningNode(directory: directory) }

    /// It changes with every use of a credential, so it only joins the copies that are made anyway.
    package func changeMark() throws -> String { "" }

    package func export(for place: PartPlace, write: (JSONValue) throws -> Void) throws {
        // The node saves its file only every few minutes.
        if let records = try? currentRecords() {
            for record in records { try write(ValueEncoder.encode(record, omittingNil: true)) }
            return
        }
        let text = try AtomicFile.read(node.directory.file("credential-ledger.jsonl"), limit: Self.maxFileBytes) ?? []
        for line in text.split(separator: UInt8(ascii: "\n")) {
            // As in the node, a damaged line is skipped. Tokens and sessions end with the cluster's key.
            guard let json = try? JSONValue(parsing: line), let record = try? json.read(as: CredentialRecord.self),
                !record.isTemporary
            else { continue }
            try write(json)
        }
    }

    private func currentRecords() throws -> [CredentialRecord] {
        // Records that come twice are merged in the recovery.
        try node.ask { try ClusterCredentials(node.directory, cluster: $0).ledger() }.filter { !$0.isTemporary }
    }

    /// The records grant nothing and conflict with nothing, so the plan has no line for them.
    package func plan(_ copy: PartCopy, _ recovery: Recovery) throws {}

    package func apply(_ copy: PartCopy, _ recovery: Recovery) throws -> [PartResult] {
        try node.ask { cluster in
            let calls = try CallClient(cluster.client, in: node.directory)
            let nodes = try cluster.map().nodes.filter(\.role.hasAPI)
            var pending: [CredentialRecord] = []
            func flush() throws {
                while !pending.isEmpty {
                    let page = CredentialRecord.firstPage(of: pending)
                    // The other nodes fetch them from the one that responds.
                    _ = try calls.ask(any: nodes, CredentialCalls.remember, page)
                    pending.removeFirst(max(page.count, 1))
                }
            }
            try copy.forEach { json in
                let project = try json.read(as: JSONObject.self)["project", default: ""]
                guard recovery.request.projects?.contains(project) ?? true else { return }
                pending.append(try recovery.applyingRenames(to: json).read())
                if pending.count >= Self.recordsPerBatch { try flush() }
            }
            try flush()
        }
        return []
    }
}
