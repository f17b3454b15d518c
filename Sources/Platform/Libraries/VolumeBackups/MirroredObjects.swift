/// Small objects without which a whole backup is lost, such as manifests. Each has a spare in a second folder.
package struct MirroredObjects: Sendable {
    let repository: any BackupRepository
    let folder, spareFolder: String

    /// The first copy that is not damaged; `nil` if there is none at all.
    package func get<Value>(_ id: String, decode: ([UInt8]) throws -> Value) throws -> Value? {
        var damage: String?
        for name in [folder + id, spareFolder + id] {
            do {
                if let bytes = try repository.get(name) { return try decode(bytes) }
            } catch BackupError.damaged(let problem) { damage = damage ?? problem }
        }
        if let damage { throw BackupError.damaged(damage) }
        return nil
    }

    /// Writes both copies.
    package func put(_ id: String, _ bytes: [UInt8]) throws {
        try repository.put(folder + id, bytes)
        try repository.put(spareFolder + id, bytes)
    }

    /// The last request removes what a `repair` has copied from the spare meanwhile.
    package func delete(_ id: String) throws {
        for name in [folder + id, spareFolder + id, folder + id] { try repository.delete(name) }
    }

    /// The ids of all objects that exist.
    ///
    /// - Parameter isInUse: whether a spare has lost its first copy by accident. An earlier release leaves the spare
    ///   when it deletes a backup. One that is damaged counts, so that it is reported.
    package func ids(countingLoneSpare isInUse: (String) throws -> Bool) throws -> Set<String> {
        let first = try ids(in: folder)
        let lone = try ids(in: spareFolder).subtracting(first).filter { id in
            do { return try isInUse(id) } catch BackupError.damaged { return true }
        }
        return first.union(lone)
    }

    func ids(in folder: String) throws -> Set<String> {
        var ids: Set<String> = []
        try repository.forEachPage(prefix: folder) { ids.formUnion($0) }
        return ids
    }

    /// Replaces a missing or damaged copy, unless the repository refuses that. It may run beside `delete`.
    package func repair<Value>(_ id: String, decode: ([UInt8]) throws -> Value) throws {
        let copies = try [folder + id, spareFolder + id].map { name -> (name: String, bytes: [UInt8]?) in
            do {
                let bytes = try repository.get(name)
                _ = try bytes.map(decode)
                return (name, bytes)
            } catch BackupError.damaged { return (name, nil) }
        }
        guard let good = copies.first(where: { $0.bytes != nil }), let bytes = good.bytes,
            let bad = copies.first(where: { $0.bytes == nil })?.name
        else { return }
        // Under object lock only the first version counts, so a further one would repair nothing.
        guard try repository.locks == nil || repository.size(of: bad) == nil else { return }
        try? repository.replace(bad, bytes)
        guard try repository.get(good.name) != nil else { return try repository.delete(bad) }
        // The bucket refuses a lock that has ended.
        if let locks = repository.locks, let end = try locks.end(of: good.name) {
            _ = try? locks.extend(bad, until: end)
        }
    }

    /// When the object's lock ends, in seconds since 1970; `nil` if it has none.
    package func lockEnd(of id: String) throws -> Int64? {
        try repository.locks.flatMap { try $0.end(of: folder + id) ?? $0.end(of: spareFolder + id) }
    }

    /// Locks both copies, and returns until when.
    package func lock(_ id: String, until date: Int64) throws -> Int64 {
        guard let locks = repository.locks else { throw BackupError.refused("The backup target has no object lock.") }
        if try repository.get(spareFolder + id) != nil { try locks.extend(spareFolder + id, until: date) }
        return try locks.extend(folder + id, until: date)
    }
}
