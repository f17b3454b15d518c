/// Reads and writes the whole text of a users file. See `Documentation/formats/users.md`.
enum UserFileText {
    static func read(_ text: [UInt8], into users: inout UserFile, knowing known: UserFile?) throws(UserFile.Failure) {
        guard text.count <= UserFile.maxFileLength else { throw .tooLarge }
        let lines = text.split(separator: UInt8(ascii: "\n"))
        guard let first = lines.first.map({ String(decoding: $0, as: UTF8.self) }), first.hasPrefix(UserFile.magic),
            let version = Int(first.dropFirst(UserFile.magic.count))
        else { throw .notAUserFile }
        guard (UserFile.oldestVersion...UserFile.version).contains(version) else { throw .unknownVersion(version) }
        let start = version >= UserLog.firstVersion ? UserLog(startOf: text) : nil
        let headerLines = start?.lineCount ?? 1
        let sorted = lines.dropFirst(headerLines).prefix { start == nil || !UserLog.isChange($0) }
        guard sorted.count <= UserFile.maximumEntries + UserFile.bucketCount else { throw .tooManyUsers }
        for (index, line) in zip(sorted.indices, sorted) {
            let entry: UserEntry
            if let opened = known?.entry(of: line) {
                entry = opened
            } else {
                entry = try open(line, number: index + 1, version: version, box: users.box)
            }
            guard users.entries[entry.user.qualifiedName] == nil else { throw .damagedLine(index + 1) }
            users.put(entry)
        }
        guard var log = start else { return }
        let end = sorted.endIndex < lines.count ? lines[sorted.endIndex].startIndex : text.count
        guard log.length <= end else { throw .notAUserFile }
        log.advance(over: text[log.length..<end], lines: sorted.count)
        try log.replay(text[end...], into: &users, knowing: known)
    }

    private static func open(_ line: ArraySlice<UInt8>, number: Int, version: Int, box: SealedBox) throws(UserFile
        .Failure) -> UserEntry
    {
        let entry = try UserEntry(parsing: line, number: number, box: box)
        guard version == UserFile.oldestVersion else { return entry }
        do { return try entry.inTicks(box: box) } catch { throw .cryptography(error) }
    }

    /// - Parameter header: further lines, before the entries.
    static func write(_ users: UserFile, before header: [UInt8]) -> [UInt8] {
        var text = Array("\(UserFile.magic)\(UserFile.version)\n".utf8) + header
        text.reserveCapacity(text.count + users.index.storedBytes)
        users.entries.scan(from: []) { _, entry in
            text += entry.line
            text.append(UInt8(ascii: "\n"))
            return true
        }
        return text
    }
}
