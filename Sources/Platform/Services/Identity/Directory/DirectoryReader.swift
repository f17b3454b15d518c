import Access

/// A user or group of a directory, as the database keeps it.
struct DirectoryRecord: Equatable, Sendable {
    /// The id in the API.
    var id: String
    /// The value of the id attribute, in hexadecimal: it may be binary.
    var directoryID: String
    var name: String
    var description: String?
    var email: String?
    var defaultProject: String?
    var isEnabled = true
}

/// Users, groups and memberships: those of a whole directory, or of one user. All are by their ids in the API.
struct DirectoryContents: Sendable {
    struct Membership: Hashable, Sendable {
        let user: String
        let group: String
    }

    var users: [String: DirectoryRecord] = [:]
    var groups: [String: DirectoryRecord] = [:]
    var memberships: Set<Membership> = []
}

/// Reads users and groups from a directory's entries.
struct DirectoryReader {
    /// A record and the entry that it comes from.
    struct Found {
        var record: DirectoryRecord
        let entry: LDAPEntry
        /// The value of the id attribute.
        let localID: [UInt8]
    }

    private enum EntityType: String { case user, group }

    /// One value of a group's member attribute, in a form that can be compared.
    private enum Member: Hashable {
        case dn(DistinguishedName)
        case id([UInt8])
    }

    let server: any LDAPSearching
    let settings: DirectorySettings
    let domain: String

    private static let maxNameLength = 255
    private static let maxDescriptionLength = 1024
    private static let maxValuesPerFilter = 100
    private static let maxMembers = 1_000_000
    /// Active Directory returns 1,500 values at a time.
    private static let maxRanges = 1000

    // MARK: The whole directory

    /// Returns everything, and the names of the entries that are left out because they share an id.
    func readAll() throws -> (contents: DirectoryContents, duplicates: [String]) {
        var (users, duplicates) = unique(try search(.user, nil))
        if case .group(let dn, let membership) = settings.enabled {
            let group = try enabledGroup(dn, filter: "(objectClass=*)", attribute: membership.attribute)
            let enabled = Set(try group.flatMap { try members(of: $0, membership) })
            for index in users.indices {
                users[index].record.isEnabled = member(users[index], membership).map(enabled.contains) ?? false
            }
        }
        let (groups, duplicateGroups) = unique(try search(.group, nil, withMembers: !settings.hasNestedGroups))
        duplicates += duplicateGroups

        // With nesting, a group that the filter hides still passes its members on.
        let entries =
            settings.hasNestedGroups
            ? try allGroups(nil, attribute: settings.membership.attribute) : groups.map(\.entry)
        var parents: [Member: [DistinguishedName]] = [:]
        for entry in entries {
            guard let dn = DistinguishedName(entry.dn) else { continue }
            for member in try members(of: entry, settings.membership) { parents[member, default: []].append(dn) }
        }

        var contents = DirectoryContents()
        var groupIDs: [DistinguishedName: String] = [:]
        for group in groups {
            contents.groups[group.record.id] = group.record
            if let dn = DistinguishedName(group.entry.dn) { groupIDs[dn] = group.record.id }
        }
        for user in users {
            contents.users[user.record.id] = user.record
            var pending = member(user, settings.membership).flatMap { parents[$0] } ?? []
            var seen: Set<DistinguishedName> = []
            while let dn = pending.popLast() {
                guard seen.insert(dn).inserted else { continue }
                if let id = groupIDs[dn] { contents.memberships.insert(.init(user: user.record.id, group: id)) }
                if settings.hasNestedGroups { pending += parents[.dn(dn)] ?? [] }
            }
            guard contents.memberships.count <= Self.maxMembers else {
                throw DirectoryError("there are more than \(Self.maxMembers) memberships; set group_filter")
            }
        }
        return (contents, duplicates)
    }

    /// Returns all values of a group's member attribute, which Active Directory sends in ranges.
    private func members(of group: LDAPEntry, _ membership: DirectorySettings.Membership) throws -> [Member] {
        let prefix = membership.attribute.lowercased() + ";range="
        var values = group.values(membership.attribute)
        var part: LDAPEntry? = group
        var rangeCount = 0
        while let range = part?.attributes.first(where: { $0.key.hasPrefix(prefix) }) {
            values += range.value
            guard !range.key.hasSuffix("-*") else { break }
            rangeCount += 1
            guard rangeCount < Self.maxRanges, values.count <= Self.maxMembers else {
                throw DirectoryError("\(group.dn) has too many members")
            }
            let next = "\(prefix)\(values.count)-*"
            part = try server.search(group.dn, .base, filter: "(objectClass=*)", attributes: [next])?.first
        }
        return values.compactMap { value in
            membership.hasIDs ? .id(value) : DistinguishedName(String(decoding: value, as: UTF8.self)).map { .dn($0) }
        }
    }

    private func member(_ user: Found, _ membership: DirectorySettings.Membership) -> Member? {
        membership.hasIDs ? .id(user.localID) : DistinguishedName(user.entry.dn).map { .dn($0) }
    }

    // MARK: One user

    /// Returns `nil` unless exactly one user has the name, and no other one has that user's id.
    func user(named name: String) throws -> Found? {
        let found = try search(.user, LDAPFilter.equals(settings.users.name, name.utf8))
        guard found.count == 1, let user = try user(withID: found[0].localID) else { return nil }
        return user.entry.dn == found[0].entry.dn ? user : nil
    }

    func user(withID id: [UInt8]) throws -> Found? {
        let found = unique(try search(.user, LDAPFilter.equals(settings.users.id, id))).found
        guard var user = found.first(where: { $0.localID == id }) else { return nil }
        if case .group(let dn, let membership) = settings.enabled {
            let filter = memberFilter(user, membership)
            user.record.isEnabled = try !enabledGroup(dn, filter: filter, attribute: "objectClass").isEmpty
        }
        return user
    }

    func groups(of user: Found) throws -> [DirectoryRecord] {
        var filters = [memberFilter(user, settings.membership)]
        if settings.hasNestedGroups {
            var pending = filters
            var seen: Set<String> = []
            while !pending.isEmpty {
                let found = try Self.batches(pending).flatMap { try allGroups($0, attribute: "objectClass") }
                pending = found.filter { seen.insert($0.dn).inserted }
                    .map { LDAPFilter.equals(settings.membership.attribute, $0.dn.utf8) }
                filters += pending
                guard seen.count <= LDAPConnection.maxEntries else {
                    throw DirectoryError("a user has too many groups")
                }
            }
        }
        let own = try Self.batches(filters).flatMap { try search(.group, $0) }
        // A group that shares its id with another one must not get that one's roles.
        let ids = Set(own.map(\.localID))
        let sameIDs = try Self.batches(ids.map { LDAPFilter.equals(settings.groups.id, $0) })
            .flatMap { try search(.group, $0) }
        return unique(sameIDs).found.filter { ids.contains($0.localID) }.map(\.record)
    }

    private func memberFilter(_ user: Found, _ membership: DirectorySettings.Membership) -> String {
        LDAPFilter.equals(membership.attribute, membership.hasIDs ? user.localID : Array(user.entry.dn.utf8))
    }

    private static func batches(_ filters: [String]) -> [String] {
        stride(from: 0, to: filters.count, by: maxValuesPerFilter).map { start in
            LDAPFilter.any(Array(filters[start...].prefix(maxValuesPerFilter)))
        }
    }

    // MARK: Searches

    private func search(_ type: EntityType, _ condition: String?, withMembers: Bool = false) throws -> [Found] {
        let tree = type == .user ? settings.users : settings.groups
        var attributes = [tree.id, tree.name, tree.description, withMembers ? settings.membership.attribute : nil]
        if type == .user {
            attributes += [settings.email, settings.defaultProject]
            switch settings.enabled {
            case .flag(let attribute, _, _), .mask(let attribute, _, _): attributes.append(attribute)
            case .always, .group: break
            }
        }
        let names = Set(attributes.compactMap { $0?.lowercased() }).sorted()
        let matches = try entries(tree, settings.scope, [tree.filter, condition], names)
        let usable = matches.compactMap { found($0, type, tree) }
        // A wrong attribute must not look like a directory that everybody has left.
        if condition == nil, tree.isRequired, usable.isEmpty, !matches.isEmpty {
            let hasIDs = matches.contains { !$0.values(tree.id).isEmpty }
            throw DirectoryError(
                "no \(type.rawValue) under \(tree.base) has the attribute \(hasIDs ? tree.name : tree.id); "
                    + "check \(type.rawValue)_\(hasIDs ? "name" : "id")_attribute")
        }
        return usable
    }

    /// Searches the whole group tree, whatever the scope and the group filter are.
    private func allGroups(_ condition: String?, attribute: String) throws -> [LDAPEntry] {
        try entries(settings.groups, .subtree, [settings.groups.classFilter, condition], [attribute])
    }

    private func entries(
        _ tree: DirectorySettings.Tree, _ scope: LDAPScope, _ filters: [String?], _ attributes: [String]
    ) throws -> [LDAPEntry] {
        let filter = LDAPFilter.all(filters.compactMap { $0 })
        let entries = try server.search(tree.base, scope, filter: filter, attributes: attributes)
        // A mistyped name must not look like a directory that everybody has left.
        guard entries != nil || !tree.isRequired else { throw DirectoryError("\(tree.base) does not exist") }
        return entries ?? []
    }

    private func enabledGroup(_ dn: String, filter: String, attribute: String) throws -> [LDAPEntry] {
        try server.search(dn, .base, filter: filter, attributes: [attribute]) ?? []
    }

    private func unique(_ all: [Found]) -> (found: [Found], duplicates: [String]) {
        var (found, duplicates): ([Found], [String]) = ([], [])
        for same in Dictionary(grouping: all, by: \.record.id).values {
            // Aliases and overlapping searches return one entry several times.
            let names = Set(same.map(\.entry.dn))
            if names.count == 1 { found.append(same[0]) } else { duplicates += names }
        }
        return (found, duplicates.sorted())
    }

    // MARK: Attributes

    /// Returns `nil` for an entry without an id or a name.
    private func found(_ entry: LDAPEntry, _ type: EntityType, _ tree: DirectorySettings.Tree) -> Found? {
        let ids = entry.values(tree.id)
        // Of several values, Keystone takes the one in the distinguished name.
        let named = ids.count > 1 ? DistinguishedName.value(of: tree.id, in: entry.dn).map { Array($0.utf8) } : nil
        guard let localID = named ?? ids.first, 1...1024 ~= localID.count, let name = entry.text(tree.name),
            name.unicodeScalars.count <= Self.maxNameLength, name.contains(where: { !$0.isWhitespace })
        else { return nil }
        func text(_ attribute: String?, max: Int) -> String? {
            entry.text(attribute).map { String(String.UnicodeScalarView($0.unicodeScalars.prefix(max))) }
        }
        let hex = String(decoding: ByteText.hex(localID), as: UTF8.self)
        let isBinary = tree.id.lowercased() == "objectguid" || String(validating: localID, as: UTF8.self) == nil
        // Keystone's public id, so that ids stay the same for those who move from there.
        let id = Credentials.digest(
            of: domain + type.rawValue + (isBinary ? hex : String(decoding: localID, as: UTF8.self)))
        var record = DirectoryRecord(
            id: id, directoryID: hex, name: name, description: text(tree.description, max: Self.maxDescriptionLength))
        switch type {
        case .user:
            record.email = text(settings.email, max: Self.maxNameLength)
            record.defaultProject = text(settings.defaultProject, max: 64)
            record.isEnabled = isEnabled(entry)
        case .group: record.description = record.description ?? ""
        }
        return Found(record: record, entry: entry, localID: localID)
    }

    private func isEnabled(_ entry: LDAPEntry) -> Bool {
        switch settings.enabled {
        case .always, .group: return true
        case .mask(let attribute, let fallback, let bits):
            return Int(entry.text(attribute) ?? fallback).map { $0 & bits != bits } ?? false
        case .flag(let attribute, let fallback, let isInverted):
            let text = (entry.text(attribute) ?? fallback).lowercased()
            // Any other value of a lock attribute counts as locked, such as the time in `pwdAccountLockedTime`.
            if isInverted { return ["false", "no", "off", "0"].contains(text) }
            return text == "true" || attribute == "enabled" && Int(text) ?? 0 != 0
        }
    }
}
