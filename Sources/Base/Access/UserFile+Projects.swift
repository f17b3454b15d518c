/// The IAM entries that projects of the identity service create in their own accounts.
extension UserFile {
    /// Any member can add entries, and all accounts share the file. Names of deleted entries count.
    static let maxProjectNames = 10_000
    static let maxProjectBytes = 4 << 20

    /// Makes a change, and throws if it takes a project's account beyond its share of the file.
    package mutating func withinShare<Result>(
        of account: [UInt8], _ change: (inout UserFile) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        let before = usage(of: account)
        let result = try change(&self)
        let after = usage(of: account)
        guard after.names <= max(before.names, Self.maxProjectNames) else {
            throw .limit("A project can use at most \(Self.maxProjectNames) IAM names. Reuse one that was deleted.")
        }
        guard after.bytes <= max(before.bytes, Self.maxProjectBytes) else {
            throw .limit("A project's IAM entries can take at most \(Self.maxProjectBytes >> 20) MiB. Delete some.")
        }
        return result
    }

    private func usage(of account: [UInt8]) -> (names: Int, bytes: Int) {
        entries.values.reduce(into: (names: 0, bytes: 0)) { usage, entry in
            guard entry.user.account == account else { return }
            usage.names += 1
            usage.bytes += entry.line.count
        }
    }
}

/// The access keys of a project's IAM users and roles. They have their own prefixes, so that a node can tell from a
/// request alone that it has to ask the identity service about the project.
package enum ProjectKey {
    package static let length = 20
    static let lastingPrefix = Array("RFPK".utf8)
    static let sessionPrefix = Array("RFPS".utf8)

    package static func isID(_ id: some Collection<UInt8>) -> Bool {
        id.count == length && (id.starts(with: lastingPrefix) || id.starts(with: sessionPrefix))
    }
}
