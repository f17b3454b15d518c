import JSON

/// Every way into one bucket. See Documentation/guides/access-report.md.
package struct AccessReport: StoredValue {
    package enum Right: String, CaseIterable, StoredValue {
        case list, read, write, delete
        case destroyVersions = "destroy versions"
        case changeAccess = "change access"
    }

    /// Some operations of one right, on one key or on those with a prefix.
    package struct Grant: StoredValue, Hashable {
        package let right: Right
        /// Each with its API, as in `swift:GetObject`.
        package var operations: [String] = []
        /// Exactly one of them is set. The empty prefix is the whole bucket.
        package var prefix, key: String?
        /// What the prefix does not cover.
        package var exceptPrefixes: [String] = []
        package var exceptKeys: [String] = []
        /// What decides whether a request is allowed; empty if it always is.
        package var conditions: [String] = []
        /// The statements, ACLs and roles that allow it.
        package var sources: [String] = []
    }

    /// Somebody who has access, or a credential that gives it.
    package struct Principal: StoredValue {
        package let kind, name: String
        package var grants: [Grant] = []
        /// The ids of the keys, sessions and links that have these rights at most.
        package var credentials: [String] = []
        package var notes: [String] = []
    }

    /// A setting by which the bucket's objects or their names show elsewhere.
    package struct Outlet: StoredValue {
        package let kind, description: String
    }

    package let account, bucket: String
    package var principals: [Principal] = []
    package var outlets: [Outlet] = []
    /// What this report could not look at. There may be further ways in.
    package var unchecked: [String] = []
    /// The ways in that no report can list.
    package var notes: [String] = []
}

extension AccessReport.Grant {
    /// The right's name; and its operations, if the usual one is not among them.
    package var title: String {
        let names = operations.map { String($0.drop { $0 != ":" }.dropFirst()) }
        let usual = ReportedOperation.all.filter { $0.right == right && $0.isUsual }.map(\.name)
        guard !names.contains(where: usual.contains) else { return right.rawValue }
        return "\(right.rawValue) (\(Set(names).sorted().joined(separator: ", ")))"
    }
}
