import Access

/// A request that changes a user, whom the audit log names. The user's account or project gets the record.
protocol UserChange: AdminRequest {
    var changedUser: String { get }
    /// The access key or the policy, if the request names one.
    var changedPart: (type: String, id: String)? { get }
}

extension UserChange {
    var changedPart: (type: String, id: String)? { nil }

    var auditedSubjects: [(type: String, id: String)] {
        [(type: "user", id: changedUser)] + (changedPart.map { [$0] } ?? [])
    }

    func auditedAccount(on node: AdminNode) -> [UInt8]? {
        AllUsers.StoreName(changedUser).map { StorageAccount.name(of: $0.account) }
            ?? AuditedUser(name: changedUser)?.find(on: node)?.project.map { StorageAccount.name(of: $0.utf8) }
    }
}
