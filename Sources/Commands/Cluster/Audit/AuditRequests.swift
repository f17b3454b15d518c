import Access
import AuditLog
import ClusterMap
import Daemon
import Identities
import JSON
import Login

extension AdminClient {
    /// `ringfort audit search`. The filters are those of `AuditSearch`.
    func searchAuditLog(_ filters: [String: String], limit: Int) throws -> AuditSearch.Page {
        let search = try AuditSearch(filters, limit: limit, now: WallClock.system.seconds)
        switch self {
        case .node(let data):
            let node = AdminNode(data: data)
            let warnings = try node.flushAuditLog().warnings
            var page = try node.withAuditArchive { try search.run(in: $0) }
            page.warnings += warnings
            return page
        case .cloud(let session):
            return try AuditSearch.Page.collect(filters, limit: limit) { query in
                try session.administer("GET", "/v1/audit-records", query: query)
            }
        }
    }
}

/// Finds what the audit log calls a project.
struct FindProject: AdminRequest {
    struct Response: StoredValue {
        let id: String
    }

    static let route = AdminRoute("GET", "/v1/project-id", action: "store:get_project_id")

    let name: String

    /// An account of the store keeps its name, and so does what the identity service does not know.
    func run(on node: AdminNode) throws -> Response {
        let directory = ClusterDirectory(node.store.data)
        let accounts = try directory.users(directory.open()).load().accountsWithPrincipals
        let ids = try accounts.contains(Array(name.utf8)) ? [] : node.store.ids(of: name, IdentityLookup.projects) ?? []
        guard ids.count <= 1 else { throw CommandError("\(name) exists in several domains: give its id") }
        return Response(id: ids.first ?? name)
    }
}

/// Tells a mistyped credential from an unused one.
struct FindCredential: AdminRequest {
    struct Response: StoredValue {
        /// Empty if the name is the id of a known credential.
        let warnings: [String]
    }

    static let route = AdminRoute("GET", "/v1/credential-check", action: "store:check_credential")

    let name: String

    func run(on node: AdminNode) throws -> Response {
        let warnings = try node.store.ask { cluster in
            let sources = try ClusterCredentials(ClusterDirectory(node.store.data), cluster: cluster)
            return CredentialRevoker(sources, clock: .system).doubts(aboutID: name)
        }
        return Response(warnings: warnings)
    }
}

/// `ringfort audit verify`
struct VerifyAuditLog: AdminRequest {
    static let route = AdminRoute("POST", "/v1/audit-verifications", action: "store:verify_audit_log", isLong: true)

    /// The heads of an earlier run.
    let against: [AuditLink]

    func run(on node: AdminNode) throws -> AdminReport {
        let (heads, warnings) = try node.flushAuditLog()
        var found = try node.withAuditArchive { archive in
            try AuditVerification(archive, known: heads + against) { done, all in
                if done % 10_000 == 0 { node.show(progress: "Checked \(done) of \(all) batches") }
            }
        }
        found.problems += warnings
        let isIntact = found.problems.isEmpty
        var report = AdminReport(found.stored.adding(["intact": isIntact]), hasProblems: !isIntact)
        for problem in found.problems { report.add("Problem: \(problem)") }
        for note in found.notes { report.add("Note: \(note)") }
        if let time = found.expiredBefore { report.add("Records from before \(time) have expired.") }
        let verdict = isIntact ? "Nothing was removed or altered." : "The log is not proven intact."
        report.add("Checked \(found.records) record(s) in \(found.batches) batch(es). \(verdict)")
        return report
    }
}

extension AdminNode {
    fileprivate func flushAuditLog() throws -> (heads: [AuditLink], warnings: [String]) {
        try store.ask { try AuditClient($0, in: ClusterDirectory(store.data)).flush($0.map().nodes) }
    }

    fileprivate func withAuditArchive<Value>(_ body: (AuditArchive) throws -> Value) throws -> Value {
        let directory = ClusterDirectory(store.data)
        return try ClusterAuditStore.with(directory, isCancelled: isCancelled) {
            try body(AuditArchive($0, clusterKey: directory.open().accessKey))
        }
    }
}
