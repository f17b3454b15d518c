import CCrypto
import Encoding
import PlatformKit
import SQL

/// Which resource a name or an id stands for.
///
/// All projects share one space of ids, and users choose the ids of their resources and images. So a resource has its
/// preferred id only while that is free. Otherwise it has a random one, and its owner finds it by `originalID`.
extension Resource {
    /// The preferred id. A UUID stands for itself. Any other name becomes a version 5 UUID, together with its creator.
    static func id(for name: String, _ rights: Rights) throws -> ID {
        guard (1...255).contains(name.utf8.count), !name.utf8.contains(UInt8(ascii: "/")) else {
            throw Fault.input("a resource's id has 1 to 255 bytes and no '/'")
        }
        if let id = uuid(name) { return ID(id) }
        let namespace = ByteText.bytes(hex: "0a7a15ffaa134ac2897c9bdf30ce175b".utf8) ?? []
        let input = namespace + Array("\(name)\0\(rights.user):\(rights.project)".utf8)
        var bytes = [UInt8](repeating: 0, count: 20)
        guard EVP_Digest(input, input.count, &bytes, nil, EVP_sha1(), nil) == 1 else {
            throw Fault(500, "The resource's id could not be computed.", detail: "SHA-1 is not available")
        }
        bytes[6] = bytes[6] & 0x0F | 0x50
        bytes[8] = bytes[8] & 0x3F | 0x80
        return ID(uuid(bytes))
    }

    /// The visible resource of a type that the caller means by a name or an id.
    static func find(named name: String, _ rights: Rights, type: String = "generic", in rows: SQLConnection) throws
        -> Resource?
    {
        let preferred = try id(for: name, rights)
        let isUUID = uuid(name) != nil
        func fits(_ resource: Resource) -> Bool {
            resource.isVisible(to: rights) && (type == "generic" || type == resource.type)
        }
        let exact = try find(preferred, in: rows).flatMap { fits($0) ? $0 : nil }
        if let exact, exact.creatorProject == rights.project { return exact }
        let own = try all(createdIn: rights.project, as: name, in: rows).filter(fits)
        // Anybody can compute the id of a name, so a name never means a resource of another creator.
        guard isUUID else { return own.first { $0.creatorUser == rights.user } }
        // A resource that has had to move is still what its creator means by the old id.
        if let found = own.first ?? exact { return found }
        return try all(createdIn: Rights.collector.project, as: preferred.text, in: rows).first(where: fits)
    }

    /// The resources that a project has created under a name.
    static func all(createdIn project: String, as name: String, in rows: SQLConnection) throws -> [Resource] {
        try all(where: "creator_project = ? AND original_id = ?", [.text(project), .text(name)], in: rows)
    }

    /// The id for a resource that a user creates. Throws 409 if the name or the UUID is taken.
    static func newID(for name: String, _ rights: Rights, _ world: World, in rows: SQLConnection) throws -> ID {
        let preferred = try id(for: name, rights)
        let isFree = try find(preferred, in: rows) == nil
        guard try find(named: name, rights, in: rows) == nil, isFree || uuid(name) == nil else {
            throw Fault.conflict("Resource \(preferred) already exists")
        }
        return isFree ? preferred : ID(world.newID())
    }

    /// The id for a new collected resource. An id that the cloud has issued takes precedence over one that a user has
    /// chosen, whose resource moves to a new id with its history and measures. Nothing is ever deleted to make room.
    static func newCollectedID(
        for name: String, type: String, _ world: World, _ locks: WriteLocks, in rows: SQLConnection
    ) throws -> ID {
        let preferred = try id(for: name, .collector)
        try locks.require(Lock.resource(preferred))
        guard let holder = try find(preferred, in: rows) else { return preferred }
        guard type != "image", !holder.isCollected || holder.type == "image" else { return ID(world.newID()) }
        try locks.require(holder, in: rows)
        let move: [SQLValue] = [.text(world.newID()), preferred.sql]
        try rows.run("UPDATE resource SET id = ? WHERE id = ?", move)
        try rows.run("UPDATE revision SET resource_id = ? WHERE resource_id = ?", move)
        try rows.run("UPDATE metric SET resource_id = ? WHERE resource_id = ?", move)
        return preferred
    }

    /// The usual form of a UUID that is given with or without hyphens.
    private static func uuid(_ name: String) -> String? {
        if UUIDText.isOne(name) { return name.lowercased() }
        guard name.utf8.count == 32, let bytes = ByteText.bytes(hex: name.utf8) else { return nil }
        return uuid(bytes)
    }

    private static func uuid(_ bytes: [UInt8]) -> String {
        let groups: [Range<Int>] = [0..<4, 4..<6, 6..<8, 8..<10, 10..<16]
        return groups.map { String(decoding: ByteText.hex(Array(bytes[$0])), as: UTF8.self) }.joined(separator: "-")
    }
}
