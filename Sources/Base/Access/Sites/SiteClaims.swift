/// What a site's users file has that can stand in the way of a link.
package struct SiteClaims: Codable, Sendable {
    /// Who has each name and access key, such as `user photos:ann`. Sites conflict where the holders differ.
    package var holders: [String: String] = [:]
    /// A digest of MinIO's root credentials; `nil` unless the store is in MinIO's place.
    package let rootKey: Int?

    package init(_ file: UserFile) {
        let root = file[MinIORootUser.qualifiedName]?.ownRootKey
        rootKey = file.hasHadMinIORoot ? SiteRecord.digest([root?.id, root?.secret]) : nil
        for entry in file.entries.values where !entry.isRemoved && entry.user.account != UserFile.revocationAccount {
            let user = entry.user
            guard user.account != SiteIdentities.account, let shared = SharedEntry(user, in: file) else { continue }
            let name = user.provider?.name ?? user.shortName.siteText.lowercased()
            holders["\(user.kind.rawValue) \(user.account.siteText):\(name)"] =
                user.kind == .policy ? "\(user.created)" : shared.name
            for pair in user.accessKeys where pair != user.ownRootKey {
                holders["access key \(pair.id.siteText)"] = shared.name
            }
        }
    }
}
