internal import CCrypto
import Cryptography
import Daemon
import Encoding
import Glibc

/// An OpenSSH public key, and where its private half is.
struct SSHKey {
    /// The type and the key, without a comment.
    let text: String
    /// `nil` if the private key is not beside the public one.
    let identityFile: String?

    /// In `~/.ssh`, in the order of preference. The generated key comes first, so that a later run finds the same one.
    private static let generatedName = "ringfort_ed25519"
    private static let usualNames = [generatedName, "id_ed25519", "id_ecdsa", "id_rsa"]
    private static let maxFileBytes = 64 << 10

    /// Reads a file with one public key.
    static func read(_ path: String) throws -> SSHKey {
        let contents = try InputFile.text(path, limit: maxFileBytes)
        guard !contents.contains("PRIVATE KEY") else {
            throw LaunchError("\(path) is a private key; --key takes the public one, such as \(path).pub")
        }
        let lines = contents.split(whereSeparator: \.isNewline).filter {
            !$0.hasPrefix("#") && !$0.allSatisfy(\.isWhitespace)
        }
        guard lines.count == 1, let text = withoutComment(String(lines[0])) else {
            throw LaunchError("\(path) must have exactly one OpenSSH public key, such as ssh-ed25519 AAAA...")
        }
        let secret = path.hasSuffix(".pub") ? String(path.dropLast(4)) : nil
        return SSHKey(text: text, identityFile: secret.flatMap { access($0, F_OK) == 0 ? $0 : nil })
    }

    /// The first two words of a key's line; `nil` unless the second is a key of the type that the first names.
    static func withoutComment(_ line: String) -> String? {
        let words = line.split(whereSeparator: \.isWhitespace)
        guard words.count >= 2, let blob = ByteText.bytes(base64: words[1].utf8),
            blob.starts(with: field(Array(words[0].utf8)))
        else { return nil }
        return "\(words[0]) \(words[1])"
    }

    /// The user's own key; `nil` if they have none.
    static func find(for user: InvokingUser) throws -> SSHKey? {
        try user.acting {
            let paths = usualNames.map { "\(user.home)/.ssh/\($0)" }
            return try paths.first { access($0, F_OK) == 0 && access($0 + ".pub", F_OK) == 0 }.map {
                try read($0 + ".pub")
            }
        }
    }

    /// The private key in the user's `~/.ssh` whose public half is `text`.
    static func identityFile(of text: String, for user: InvokingUser) throws -> String? {
        try user.acting {
            let files = filePaths(startingWith: "\(user.home)/.ssh/").filter { $0.hasSuffix(".pub") }
            return files.compactMap { try? read($0) }.filter { $0.text == text }.compactMap(\.identityFile).first
        }
    }

    /// Writes a new Ed25519 key without a passphrase to the user's `~/.ssh`.
    static func generate(for user: InvokingUser, log: ProgressLog) throws -> SSHKey {
        try user.acting {
            let directory = "\(user.home)/.ssh"
            let path = "\(directory)/\(generatedName)"
            guard mkdir(directory, 0o700) == 0 || errno == EEXIST else {
                throw FileError(operation: "create", path: directory, code: errno)
            }
            // Another launch may be creating the key.
            let lock = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
            guard lock >= 0 else { throw FileError(operation: "open", path: directory, code: errno) }
            defer { close(lock) }
            // NFS cannot lock a directory.
            _ = flock(lock, LOCK_EX)
            guard access(path, F_OK) != 0 else {
                if access(path + ".pub", F_OK) == 0 { return try read(path + ".pub") }
                throw LaunchError("\(path).pub is missing; restore it with: ssh-keygen -y -f \(path) > \(path).pub")
            }
            let files = try newKeyFiles()
            // The private key comes last, so that an interruption leaves nothing that must not be overwritten.
            try AtomicFile.write(Array((files.publicKey + " ringfort\n").utf8), to: path + ".pub")
            try AtomicFile.write(Array(files.privateKey.utf8), to: path, mode: 0o600)
            log.step("Created the SSH key \(path)")
            return SSHKey(text: files.publicKey, identityFile: path)
        }
    }

    /// In the format of OpenSSH's PROTOCOL.key.
    private static func newKeyFiles() throws -> (publicKey: String, privateKey: String) {
        let seed = try RandomBytes.make(32)
        var point = [UInt8](repeating: 0, count: 32)
        var length = point.count
        let key = EVP_PKEY_new_raw_private_key(NID_ED25519, nil, seed, seed.count)
        defer { EVP_PKEY_free(key) }
        guard key != nil, EVP_PKEY_get_raw_public_key(key, &point, &length) == 1 else {
            throw LaunchError("libcrypto cannot make an Ed25519 key")
        }
        func string(_ text: String) -> [UInt8] { field(Array(text.utf8)) }
        func base64(_ bytes: [UInt8]) -> String { String(decoding: ByteText.base64(bytes), as: UTF8.self) }
        let blob = string("ssh-ed25519") + field(point)
        let check = try RandomBytes.make(4)
        var secret = Array([check, check, blob, field(seed + point), string("ringfort")].joined())
        secret += (0..<(8 - secret.count % 8) % 8).map { UInt8($0 + 1) }
        let parts: [[UInt8]] = [
            Array("openssh-key-v1\0".utf8), string("none"), string("none"), string(""), [0, 0, 0, 1], field(blob),
            field(secret),
        ]
        let body = base64(Array(parts.joined()))
        let lines = stride(from: 0, to: body.count, by: 70).map { "\(body.dropFirst($0).prefix(70))\n" }
        let label = "OPENSSH PRIVATE KEY-----\n"
        return ("ssh-ed25519 " + base64(blob), "-----BEGIN \(label)\(lines.joined())-----END \(label)")
    }

    /// A `string` of RFC 4251: its length in four bytes, and its bytes.
    private static func field(_ bytes: [UInt8]) -> [UInt8] {
        [24, 16, 8, 0].map { (shift: Int) in UInt8(truncatingIfNeeded: bytes.count >> shift) } + bytes
    }
}

/// The user who typed the command, also through `sudo`.
struct InvokingUser {
    let home: String
    /// Set under `sudo`.
    private let ids: (user: uid_t, group: gid_t)?

    init() throws {
        func variable(_ name: String) -> String? { getenv(name).map { String(cString: $0) } }
        func directory(of user: uid_t) -> String? { getpwuid(user)?.pointee.pw_dir.map { String(cString: $0) } }
        if geteuid() == 0, let user = variable("SUDO_UID").flatMap({ uid_t($0) }), user != 0,
            let group = getpwuid(user)?.pointee.pw_gid, let directory = directory(of: user)
        {
            home = directory
            ids = (user, group)
            return
        }
        guard let directory = variable("HOME") ?? directory(of: geteuid()), !directory.isEmpty else {
            throw LaunchError("there is no home directory to find an SSH key in; pass --key FILE.pub")
        }
        home = directory
        ids = nil
    }

    /// Runs `body` with the user's rights, so that new files are theirs, and links in their home lead nowhere else.
    func acting<Value>(_ body: () throws -> Value) throws -> Value {
        guard let ids else { return try body() }
        let group = getegid()
        defer {
            _ = seteuid(0)
            _ = setegid(group)
        }
        guard setegid(ids.group) == 0, seteuid(ids.user) == 0 else {
            throw FileError(operation: "act as the owner of", path: home, code: errno)
        }
        return try body()
    }
}
