/// How far a users file with appended changes has been read.
///
/// Each change is one line, in which every entry follows a tab, so a change of several entries is atomic. See
/// `Documentation/formats/users.md`.
struct UserLog: Sendable {
    static let firstVersion = 8
    /// A small file is not rewritten for less garbage than this.
    static let minGarbage = 256 << 10
    private static let idPrefix = Array("log ".utf8)
    private static let newline = UInt8(ascii: "\n")
    private static let tab = UInt8(ascii: "\t")

    /// The first two lines, with an id that is new after each rewrite.
    let header: [UInt8]
    /// Of what has been read, in bytes and in lines.
    private(set) var length: Int
    private(set) var lineCount = 2
    /// The last bytes before `length`. They end with an authentication tag, and so tell the file from an older copy
    /// that has grown since.
    private(set) var tail: [UInt8]
    private(set) var hasChanges = false
    /// Whether the file ends with a change that is not complete, and was never acknowledged.
    private var isTorn = false

    /// `nil` for a file that has no id, and to which nothing is appended.
    init?(startOf text: [UInt8]) {
        guard let first = text.firstIndex(of: Self.newline), text[(first + 1)...].starts(with: Self.idPrefix),
            let second = text[(first + 1)...].firstIndex(of: Self.newline)
        else { return nil }
        header = Array(text[...second])
        tail = header
        length = second + 1
    }

    /// A whole file, without changes.
    static func snapshot(of users: UserFile) throws(CryptographyError) -> [UInt8] {
        let id = ByteText.hex(try RandomBytes.make(16))
        return UserFileText.write(users, before: idPrefix + id + [newline])
    }

    static func change(of entries: [UserEntry]) -> [UInt8] {
        var line: [UInt8] = []
        for entry in entries {
            line.append(tab)
            line += entry.line
        }
        line.append(newline)
        return line
    }

    /// After a power loss, an incomplete change can begin with zeros.
    static func isChange(_ line: ArraySlice<UInt8>) -> Bool { line.first == tab || line.first == 0 }

    /// Whether a change can be appended. If not, the file is rewritten, which at least a third of garbage pays for.
    func hasRoom(for change: [UInt8], liveBytes: Int) -> Bool {
        !isTorn && tail.last == Self.newline && length + change.count <= liveBytes + max(liveBytes / 2, Self.minGarbage)
    }

    mutating func advance(over text: ArraySlice<UInt8>, lines: Int) {
        guard !text.isEmpty else { return }
        length += text.count
        lineCount += lines
        tail = Array(text.suffix(32))
    }

    /// Applies the changes in `text`, which begins at `length`.
    ///
    /// Only the last one can be torn, because each is synced before the next. It then lacks its end or has zeros. Any
    /// other flaw is damage to what may have been acknowledged.
    func replay(_ text: ArraySlice<UInt8>, into users: inout UserFile, knowing known: UserFile?) throws(UserFile
        .Failure)
    {
        var (log, rest) = (self, text)
        while let end = rest.firstIndex(of: Self.newline) {
            let (change, number) = (rest[..<end], log.lineCount + 1)
            if end == rest.endIndex - 1, change.contains(0) { break }
            guard change.first == Self.tab else { throw .damagedLine(number) }
            for line in change.split(separator: Self.tab) {
                if let entry = known?.entry(of: line) {
                    users.put(entry)
                } else {
                    let entry = try UserEntry(parsing: line, number: number, box: users.box)
                    users.put(entry)
                }
            }
            log.advance(over: rest[...end], lines: 1)
            log.hasChanges = true
            rest = rest[(end + 1)...]
        }
        log.isTorn = !rest.isEmpty
        users.log = log
    }
}
