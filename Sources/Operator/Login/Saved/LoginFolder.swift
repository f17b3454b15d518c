import Daemon
import Glibc
import JSON

/// A user's saved logins, and which of them commands use.
///
///     login.json, token.json             the login `default`, which is the only one that releases up to 0.11 know
///     login-NAME.json, token-NAME.json   each other login
///     chosen-login                       the name of the one in use, unless that is `default`
struct LoginFolder {
    let path: String

    static let defaultName = "default"
    private static let maxFileBytes = 64 << 10
    private static let maxNameLength = 64

    /// `nil` without a home directory.
    static var own: LoginFolder? { SavedLogin.configurationHome.map { LoginFolder(path: $0 + "/ringfort") } }

    /// Throws for a name that cannot be part of a file's.
    static func check(name: String) throws {
        guard isName(name) else {
            throw LaunchError("a login's name has up to \(maxNameLength) letters, digits and the characters . _ - @")
        }
    }

    private static func isName(_ name: String) -> Bool {
        (1...maxNameLength).contains(name.count) && name.first != "-" && name.allSatisfy(isAllowed)
    }

    private static func isAllowed(_ character: Character) -> Bool {
        character.isASCII && (character.isLetter || character.isNumber || "._-@".contains(character))
    }

    func loginFile(_ name: String) -> String { file("login", name) }
    func tokenFile(_ name: String) -> String { file("token", name) }

    private func file(_ kind: String, _ name: String) -> String {
        name == Self.defaultName ? "\(path)/\(kind).json" : "\(path)/\(kind)-\(name).json"
    }

    private var choiceFile: String { path + "/chosen-login" }

    // MARK: Reading

    /// Sorted. None if the folder is in a home directory that this user cannot enter.
    var names: [String] {
        let files = (try? DirectoryListing.names(in: path)) ?? []
        let others = files.filter { $0.hasPrefix("login-") && $0.hasSuffix(".json") }
            .map { String($0.dropFirst("login-".count).dropLast(".json".count)) }
            .filter { Self.isName($0) && $0 != Self.defaultName }
        return (others + (files.contains("login.json") ? [Self.defaultName] : [])).sorted()
    }

    /// Those that can be read.
    var logins: [SavedLogin] { names.compactMap { try? login(named: $0) } }

    /// `nil` if there is no login. Throws if the chosen one is gone: no other may take its place unasked.
    func chosenName() throws -> String? {
        let names = names
        guard !names.isEmpty else { return nil }
        let written = try AtomicFile.read(choiceFile, limit: Self.maxFileBytes)
        let name = written.map { String(decoding: $0.prefix { $0 != 10 }, as: UTF8.self) } ?? Self.defaultName
        guard names.contains(name) else {
            throw LaunchError("no login is chosen; run `ringfort login --use NAME` with one of: \(list)")
        }
        return name
    }

    /// Throws unless there is a file for it.
    func require(_ name: String) throws {
        guard !names.contains(name) else { return }
        throw LaunchError("there is no login \(name)" + (names.isEmpty ? "" : "; the logins are: \(list)"))
    }

    private var list: String { names.joined(separator: ", ") }

    func login(named name: String) throws -> SavedLogin {
        try require(name)
        let path = loginFile(name)
        let bytes = try InputFile.read(path, limit: Self.maxFileBytes)
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & 0o077 == 0 else {
            throw LaunchError("other users have access to the secrets in \(path); run: chmod 600 \(path)")
        }
        var login: SavedLogin
        do { login = try JSONValue(parsing: bytes).read() } catch {
            throw LaunchError("\(path) is damaged, or from a newer release: \(error); run `ringfort login` again")
        }
        guard login.hasKnownFormat else {
            throw LaunchError("\(path) is damaged, or from a newer release; run `ringfort login` again")
        }
        login.name = name
        return login
    }

    /// The name for a login that was given none: that of the one that it renews, or else a free one.
    func name(forUser user: SavedLogin.Reference, inProject project: String, at url: String, host: String) -> String {
        let (logins, taken) = (logins, names)
        let same = logins.filter { $0.url == url && $0.user.id == user.id && $0.project.id == project }.map(\.name)
        if let chosen = try? chosenName(), same.contains(chosen) { return chosen }
        if let name = same.first { return name }
        guard logins.contains(where: { $0.name == Self.defaultName }) else { return Self.defaultName }
        let plain = "\(user.name)@\(host)".map { Self.isAllowed($0) ? $0 : "_" }.drop { $0 == "-" }
        let stem = String(plain.prefix(Self.maxNameLength - 8))
        var (name, number) = (stem, 1)
        while taken.contains(name) {
            number += 1
            name = "\(stem)-\(number)"
        }
        return name
    }

    // MARK: Changing

    func save(_ login: SavedLogin) throws {
        try AtomicFile.write(ValueEncoder.encode(login).encoded + [10], to: loginFile(login.name), mode: 0o600)
    }

    func choose(_ name: String) throws {
        try require(name)
        guard name == Self.defaultName else { return try AtomicFile.write(Array(name.utf8) + [10], to: choiceFile) }
        guard unlink(choiceFile) == 0 || errno == ENOENT else {
            throw FileError(operation: "remove", path: choiceFile, code: errno)
        }
    }

    /// If it was the chosen one, none is chosen afterwards.
    func remove(_ name: String) throws {
        let file = loginFile(name)
        guard unlink(file) == 0 else { throw FileError(operation: "remove", path: file, code: errno) }
        unlink(tokenFile(name))
        if names.isEmpty { unlink(choiceFile) }
    }
}
