import JSON

/// Buckets' rules outlive their authors, so a removed user's line says whether a `Deny` was removed with them.
extension UserFile {
    /// Whether the policies of this `account:name` had a `Deny` when the user or role was removed or renamed.
    package func wasRemovedWithDenials(_ qualifiedName: [UInt8]) -> Bool {
        entries[qualifiedName].map { $0.isRemoved && $0.user.generation == 0 } ?? false
    }

    func hasDenials(_ user: User) -> Bool { policies(of: user).contains(where: \.mayDeny) }
}

extension NamedPolicy {
    /// A policy that cannot be read may deny anything.
    fileprivate var mayDeny: Bool {
        (try? JSONDocument.parse(document, allowsRepeatedKeys: true)).map(Self.hasDenial) ?? true
    }

    private static func hasDenial(in document: JSONValue) -> Bool {
        switch document {
        case .array(let elements): elements.contains(where: hasDenial)
        case .object(let members):
            members.contains { member in
                member.name == "Effect" ? member.value != .string("Allow") : hasDenial(in: member.value)
            }
        case .null, .bool, .integer, .number, .string: false
        }
    }
}
