package import Access
package import RemoteCalls

/// What nodes and commands ask each other about credentials. An origin is the ids of a `CredentialChain`.
package enum CredentialCalls {
    /// A place in one run of a node's ledger, and in a response the records up to it.
    package struct Changes: Codable, Sendable {
        package var run: String
        package var sequence: Int
        package var records: [CredentialRecord]

        package init(run: String = "", sequence: Int = 0, records: [CredentialRecord] = []) {
            self.run = run
            self.sequence = sequence
            self.records = records
        }
    }

    /// The next page of changes in a node's ledger.
    package static let changes = NodeCall<Changes, Changes>("credentials.changes")
    /// The ledger's records that match an origin, newest first.
    package static let seen = NodeCall<[String], [CredentialRecord]>("credentials.seen")
    /// Adds records to a node's ledger.
    package static let remember = NodeCall<[CredentialRecord], Nothing>("credentials.remember")
    /// The identity service's records that match an origin.
    package static let stored = NodeCall<[String], [CredentialRecord]>("identity.credentials", timeout: .seconds(30))
    /// Has the identity service end credentials.
    package static let end = NodeCall<[CredentialRecord], Nothing>("identity.end-credentials", timeout: .seconds(30))
}
