import Glibc
import Testing

@testable import Access

/// The users file with appended changes.
@Suite final class UserLogTests {
    private let key = ClusterKey(secret: [1])
    private let account = Array("a".utf8)
    private let directory: String
    private let store: UserStore

    init() throws {
        var template = Array("/tmp/ringfort-users-XXXXXX".utf8CString)
        let made = template.withUnsafeMutableBufferPointer { mkdtemp($0.baseAddress!).map { String(cString: $0) } }
        let path = try #require(made)
        directory = path
        store = UserStore(path: path + "/users", clusterKey: ClusterKey(secret: [1]))
    }

    deinit {
        for suffix in ["", ".lock", ".new"] { unlink(store.path + suffix) }
        rmdir(directory)
    }

    private func name(_ number: Int) -> [UInt8] { Array("u\(number)".utf8) }

    private func add(_ numbers: Range<Int>, to store: UserStore) throws {
        try store.edit { users throws(UserFile.Failure) in
            for number in numbers { try users.add(account: account, name: name(number), key: [65], roles: [], now: 1) }
        }
    }

    private func remove(_ number: Int) throws {
        try store.edit { users throws(UserFile.Failure) in
            try users.remove(account: account, name: name(number), now: 2)
        }
    }

    private func contents() throws -> [UInt8] {
        let file = try #require(fopen(store.path, "r"))
        defer { fclose(file) }
        var text = [UInt8](repeating: 0, count: 1 << 20)
        let count = fread(&text, 1, 1 << 20, file)
        return Array(text.prefix(Int(count)))
    }

    private func overwrite(with text: [UInt8]) throws {
        let file = try #require(fopen(store.path, "w"))
        defer { fclose(file) }
        #expect(Int(fwrite(text, 1, numericCast(text.count), file)) == text.count)
    }

    @Test(arguments: [10, 2000])
    func aChangeWritesParsesAndSendsOneLine(_ count: Int) throws {
        try add(0..<count, to: store)
        let (before, text) = (try store.load(), try contents())
        try remove(3)
        let written = try contents()
        #expect(written.starts(with: text))
        #expect(written.count - text.count < 100)
        let read = try store.load(knowing: before, maxBytes: 100)
        let after = try #require(read)
        #expect(after.list.count == count - 1)
        #expect(try store.load().digests == after.digests)
        let sent = after.page(differingFrom: before.digestsWithHistory, after: [], limit: 1 << 20).lines
        #expect(sent == Array(written.dropFirst(text.count + 1)))
        #expect(before.page(differingFrom: after.digestsWithHistory, after: [], limit: 1 << 20).lines.isEmpty)
    }

    @Test func aTornChangeIsIgnoredAsAWhole() throws {
        try add(0..<3, to: store)
        try remove(0)
        let (acknowledged, length) = (try store.load(), try contents().count)
        try add(3..<5, to: store)
        let whole = try contents()
        for cut in length..<whole.count {
            var holed = whole
            holed[cut] = 0
            for text in [Array(whole[..<cut]), holed] {
                #expect(try UserFile(parsing: text, clusterKey: key).digests == acknowledged.digests)
            }
        }
        try overwrite(with: Array(whole.dropLast(9)))
        try remove(1)
        #expect(try store.load().list.map(\.name) == [name(2)])
    }

    @Test func aDamagedRemovalIsNotTakenForATornOne() throws {
        try add(0..<1, to: store)
        try remove(0)
        var text = try contents()
        text[text.count - 9] = UInt8(ascii: "!")
        try overwrite(with: text)
        #expect(throws: UserStore.Failure.content(.damagedLine(4))) { try self.store.load() }
    }

    @Test func aReaderNoticesARestoredFileThatHasGrownAgain() throws {
        try add(0..<3, to: store)
        let old = try contents()
        try remove(0)
        let known = try store.load()
        try overwrite(with: old)
        try remove(1)
        #expect(try store.load(knowing: known).list.map(\.name) == [name(0), name(2)])
    }

    @Test func garbageIsCompacted() throws {
        try add(0..<1, to: store)
        let users = try UserDirectory(store: store, clusterKey: key, now: 0)
        let reader = try store.load()
        for round in 0..<30 {
            let policy = NamedPolicy(name: [65], document: [UInt8](repeating: 65, count: 10_000 + round))
            try users.edit { users throws(UserFile.Failure) in
                try users.setPolicy(policy, account: account, name: name(0), now: 2)
            }
        }
        #expect(try contents().count <= UserLog.minGarbage + store.load().index.storedBytes)
        #expect(try store.load(knowing: reader).list.first?.policies.first?.document.count == 10_029)
    }

    @Test func aChangeConvertsAnOlderFile() throws {
        var users = UserFile(clusterKey: key)
        try users.add(account: account, name: name(0), key: [65], roles: [], now: 1)
        let file = try #require(fopen(store.path, "w"))
        fputs(String(decoding: users.serialized(), as: UTF8.self).replacing("users 8", with: "users 2"), file)
        fclose(file)
        try add(1..<2, to: store)
        #expect(try contents().starts(with: "ringfort-users 8\nlog ".utf8))
        #expect(try store.load().list.count == 2)
    }
}
