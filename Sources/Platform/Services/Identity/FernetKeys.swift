import Access
import Daemon
import Glibc
import Synchronization

/// The keys of tokens, in a directory as Keystone has it: `0` is the next one, the highest number seals, all open.
package final class FernetKeys: Sendable {
    package struct Damaged: Error, CustomStringConvertible {
        package let description: String
    }

    private struct State {
        var keys: [(number: Int, key: FernetKey)] = []
        var change = timespec()
        var lastLook: Int64 = 0
        /// How often they were read.
        var loads: UInt64 = 0
    }

    private let directory: KeyDirectory
    private let state = Mutex(State())

    /// With the next one.
    private static let most = 3

    /// Opens a directory, and makes it with its first two keys where there is none.
    package init(directory: KeyDirectory) throws {
        self.directory = directory
        mkdir(directory.path, 0o700)
        if try Self.numbers(in: directory).isEmpty {
            for number in [1, 0] { try Self.write(number, in: directory) }
        }
        try state.withLock { try Self.load(directory, &$0) }
    }

    /// Makes the next key the one that seals, and another one the next. Servers that run notice within a second; tokens that an older key has sealed stay good until
    /// the third rotation after that.
    ///
    /// - Parameter endsTokens: whether the oldest key may go although it was in use within the last hour.
    package static func rotate(directory: KeyDirectory, endsTokens: Bool = false) throws {
        let numbers = (try? numbers(in: directory)) ?? []
        guard let highest = numbers.max(), numbers.contains(0) else {
            throw Damaged(description: "\(directory) has no keys: has the identity service ever run here?")
        }
        let old = numbers.filter { $0 > 0 }.sorted().dropLast(most - 2)
        if !endsTokens, let last = old.last, let next = numbers.filter({ $0 > last }).min() {
            // The next one has taken over when it got its name.
            var facts = stat()
            let age = stat("\(directory)/\(next)", &facts) == 0 ? time(nil) - facts.st_ctim.tv_sec : 0
            try expectExpiredTokens(age: Int64(age))
        }
        guard rename("\(directory)/0", "\(directory)/\(highest + 1)") == 0 else {
            throw Damaged(description: "\(directory)/0 can't be renamed: \(String(cString: strerror(errno)))")
        }
        try write(0, in: directory)
        for number in old { unlink("\(directory)/\(number)") }
    }

    /// Throws unless the tokens of a key that was last used `age` seconds ago have expired.
    static func expectExpiredTokens(age: Int64) throws {
        guard age < Authentication.lifetime else { return }
        throw Damaged(
            description: """
                tokens that are still good would end: the key that goes now was in use \(max(0, age / 60)) minutes ago, and \
                tokens last an hour. Try again in \(max(1, (Authentication.lifetime - age + 59) / 60)) minutes, or say --force
                """)
    }

    /// The key files by number, each with the time at which it got its name. Creates a missing directory.
    static func files(in directory: KeyDirectory) throws -> [Int: (text: [UInt8], changed: Int64)] {
        mkdir(directory.path, 0o700)
        var files: [Int: (text: [UInt8], changed: Int64)] = [:]
        for number in try numbers(in: directory) {
            var facts = stat()
            let path = directory[number]
            guard let text = try directory.read(number), stat(path, &facts) == 0 else { continue }
            guard FernetKey(text) != nil else { throw Damaged(description: "\(path) is not a Fernet key") }
            files[number] = (text, Int64(facts.st_ctim.tv_sec))
        }
        return files
    }

    func seal(_ message: [UInt8], now: Int64) throws -> String {
        let key = try state.withLock { state in
            refresh(&state, now)
            guard let key = state.keys.last?.key else { throw Damaged(description: "\(directory) has no keys") }
            return key
        }
        return String(
            decoding: try key.seal(message, at: UInt64(max(0, now)), start: try RandomBytes.make(16)), as: UTF8.self)
    }

    func open(_ text: some Collection<UInt8>, now: Int64) -> (message: [UInt8], seconds: UInt64)? {
        let keys = state.withLock { state in
            refresh(&state, now)
            return state.keys
        }
        return keys.reversed().lazy.compactMap { $0.key.open(text) }.first
    }

    /// Another number when there are other keys.
    func revision(now: Int64) -> UInt64 {
        state.withLock { state in
            refresh(&state, now)
            return state.loads
        }
    }

    /// Looks at most once a second whether there are other keys. What can't be read leaves the known ones in force.
    private func refresh(_ state: inout State, _ now: Int64) {
        guard now != state.lastLook else { return }
        state.lastLook = now
        var facts = stat()
        guard stat(directory.path, &facts) == 0, facts.st_mtim != state.change else { return }
        try? Self.load(directory, &state)
    }

    private static func load(_ directory: KeyDirectory, _ state: inout State) throws {
        var facts = stat()
        guard stat(directory.path, &facts) == 0 else { throw Damaged(description: "\(directory) can't be read") }
        state.keys = try numbers(in: directory).sorted().map { number in
            guard let text = try directory.read(number),
                let key = FernetKey(text)
            else { throw Damaged(description: "\(directory)/\(number) is not a Fernet key") }
            return (number, key)
        }
        state.change = facts.st_mtim
        state.loads += 1
    }

    private static func numbers(in directory: KeyDirectory) throws -> [Int] {
        do {
            return try DirectoryListing.names(in: directory.path).compactMap { Int($0) }.filter { $0 >= 0 }
        } catch {
            throw Damaged(description: "\(directory) can't be read: \(String(cString: strerror(error.code)))")
        }
    }

    private static func write(_ number: Int, in directory: KeyDirectory) throws {
        try directory.write(try FernetKey.make(), as: number)
    }
}

private func != (left: timespec, right: timespec) -> Bool {
    left.tv_sec != right.tv_sec || left.tv_nsec != right.tv_nsec
}
