/// A client's write of one field, which the link has not yet overwritten.
///
/// Values alone do not show all changes: after a restore, a revocation can undo a grant that only the other site knows.
package struct SiteEdit: Equatable, Sendable {
    let field: String
    /// In 10-microsecond ticks since 1970.
    let time: Int

    /// For each user. The oldest are forgotten, and the link then goes by the values.
    static let limit = 64
    private static let word = Array("edited".utf8)

    package init(field: String, time: Int) {
        self.field = field
        self.time = time
    }

    /// `edited FIELD TIME`
    var line: [UInt8] { Self.word + [32] + PercentEncoding.encoded(Array(field.utf8)) + " \(time)".utf8 }

    init?(_ line: ArraySlice<UInt8>) {
        let words = line.split(separator: 32)
        guard words.count == 3, words[0].elementsEqual(Self.word), let time = Int(Array(words[2]).siteText) else {
            return nil
        }
        self.init(field: PercentEncoding.decoded(words[1]).siteText, time: time)
    }

    var digest: Int { SiteRecord.digest([line]) }

    /// Such edits are forgotten last, because only they tell the removal of a `Deny` from a backup that lacks it.
    private var mayEndDenial: Bool { ["group:", "attach:", "policy:"].contains(where: field.hasPrefix) }

    /// The edits that an entry has once a client has written it. There are none at a site that was never linked.
    static func all(afterWriting user: UserFile.User, to file: UserFile) -> [SiteEdit] {
        guard user.site != nil || file.siteHorizon != nil, let old = file.entries[user.qualifiedName], !old.isRemoved,
            let shared = SharedEntry(user, in: file)
        else { return user.siteEdits }
        let (before, after) = (shared.fields(of: old.user), shared.fields(of: user))
        let changed = Set(before.keys).union(after.keys).filter { before[$0] != after[$0] }.sorted()
        // A renaming replaces the empty entry that has reserved the name.
        let fields = old.user.created == user.created ? changed : ["name"]
        var edits = user.siteEdits + fields.map { SiteEdit(field: $0, time: Int(user.changed)) }
        while edits.count > limit {
            let spare = edits.indices.first { index in
                !edits[index].mayEndDenial || edits[(index + 1)...].contains { $0.field == edits[index].field }
            }
            edits.remove(at: spare ?? 0)
        }
        return edits
    }
}
