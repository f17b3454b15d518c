/// The IAM entries that projects of the identity service create in their own accounts.
///
/// Any member can add entries, and all accounts share the file. Large projects may fill it to a half, and small ones to
/// four fifths. The rest is for the store's own users. Names of deleted entries count.
extension UserFile {
    private struct Usage {
        var names = 0
        var bytes = 0
    }

    /// The limits of names, or those of bytes.
    private struct Share {
        let file, project, smallProject: Int
        let unit, advice: String

        /// `before` and `after` are the project's usage, and `total` is the file's afterwards.
        func check(before: Int, after: Int, total: Int) throws(Failure) {
            guard after > before else { return }
            guard after <= project else { throw .limit("A project can use at most \(project) \(unit). \(advice)") }
            guard total <= (after <= smallProject ? file / 5 * 4 : file / 2) else {
                throw .limit("The cloud has no room for more \(unit) of this project. \(advice)")
            }
        }
    }

    private var nameShare: Share {
        Share(
            file: capacity.names, project: capacity.names / 10, smallProject: capacity.names / 500, unit: "IAM names",
            advice: "Reuse one that was deleted.")
    }

    private var byteShare: Share {
        Share(
            file: capacity.bytes, project: capacity.bytes / 16, smallProject: capacity.bytes / 512,
            unit: "bytes of IAM entries", advice: "Delete some.")
    }

    /// Makes a change, and throws if it takes a project's account beyond its share of the file.
    package mutating func withinShare<Result>(
        of account: [UInt8], _ change: (inout UserFile) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        let before = usage(of: account)
        let result = try change(&self)
        let after = usage(of: account)
        try nameShare.check(before: before.names, after: after.names, total: entries.count)
        try byteShare.check(before: before.bytes, after: after.bytes, total: totalBytes)
        return result
    }

    /// The account that uses the most, once the file has next to no room for large projects.
    package var largestAccountIfCrowded: [UInt8]? {
        let lacksNames = entries.count >= nameShare.file / 2
        guard lacksNames || totalBytes + byteShare.smallProject >= byteShare.file / 2 else { return nil }
        var used: [[UInt8]: Int] = [:]
        for entry in entries.values { used[entry.user.account, default: 0] += lacksNames ? 1 : entry.line.count }
        return used.max { $0.value < $1.value }?.key
    }

    private var totalBytes: Int { entries.values.reduce(0) { $0 + $1.line.count } }

    private func usage(of account: [UInt8]) -> Usage {
        entries.values.reduce(into: Usage()) { usage, entry in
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
