import JSON

@testable import Access

/// A store whose account `a` has an owner, and a user with fewer rights.
private let users: UserFile? = {
    var file = UserFile(clusterKey: ClusterKey(secret: [1]))
    do {
        try file.add(account: [97], name: [UInt8]("a"), key: [UInt8]("key"), roles: [.admin], now: 1)
        try file.add(account: [97], name: [UInt8]("u"), key: [UInt8]("key"), roles: [], now: 1)
        try file.add(account: [98], name: [UInt8]("b"), key: [UInt8]("key"), roles: [.admin], now: 1)
    } catch { return nil }
    return file
}()

/// The name of an entry of the users file, and then a line `FIELD VALUE` for each field. It arrives as the record of a
/// linked site, and as what an account's owner sends for `ringfort migrate`.
func siteEntry(_ input: [UInt8]) throws {
    guard let users, let owner = users[[UInt8]("a:a")] else { return check(false, "the store has its users") }
    let (name, lines) = input.cut(at: 10)
    var fields: SiteFields = [:]
    for line in lines.split(separator: 10) {
        let (field, value) = Array(line).cut(at: 32)
        fields[field.text] = value
    }
    _ = SiteSecret(text: name.text)?.signer(lines)

    var moved = users
    if (try? MovedEntry(name: name.text, fields: fields).write(to: &moved, for: owner, now: 2)) != nil {
        check(moved.digest(ofAccount: [98]) == users.digest(ofAccount: [98]), "an owner changes no other account")
        check(!moved.list.contains { $0.roles.contains(.resellerAdmin) }, "an owner gains no rights")
    }

    guard let entry = SharedEntry(name: name.text) else { return }
    var incoming = SiteRecord()
    fields[SiteRecord.presence] = []
    incoming.registers = fields.mapValues { SiteRecord.Register($0, replacing: nil, at: 2) }
    try receive(incoming, for: entry, in: users)
}

/// The JSON of a linked site's record, for a user that this site has too.
func siteRecord(_ input: [UInt8]) throws {
    guard let users, let entry = SharedEntry(name: "user a u 1") else { return check(false, "the store has its users") }
    try receive(JSONValue(parsing: input).read(as: SiteRecord.self), for: entry, in: users)
}

/// The steps of `SiteRows.advance`.
private func receive(_ incoming: SiteRecord, for entry: SharedEntry, in users: UserFile) throws {
    var (row, file) = (SiteRow(), users)
    for _ in 0..<2 {
        let state = entry.state(in: file, incoming, names: row.names)
        row.absorb(state, UserFile.User.stricter)
        row.record.merge(incoming, UserFile.User.stricter)
        _ = entry.title(row.record)
        let fitting = row.record.fields.flatMap { fields in
            entry.fit(fields, into: file, isWaiting: !entry.missingParts(of: fields, in: file).isEmpty).fields
        }
        guard let write = row.plan(fitting, over: state, now: 3) else { return }
        _ = try entry.apply(write, over: state, to: &file, now: 3)
    }
}
