import ArgumentParser
import Glibc
import Identity
import Ring

/// `ringfort identity`: what operators do with the identity service.
struct IdentityCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "identity", abstract: "Administer the OpenStack identity service (Keystone).",
        subcommands: [RotateKeysCommand.self, PasswordsCommand.self, OpenIDCommand.self])
}

/// `ringfort identity rotate-keys`
struct RotateKeysCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rotate-keys", abstract: "Rotate the keys that encrypt tokens.",
        discussion: """
            The key staged by the last rotation becomes the primary key, and a new key is staged. A running server \
            picks up the change within a second. Existing tokens stay valid: they last an hour, and a key can decrypt \
            them until two rotations later. The command refuses a rotation that would invalidate unexpired tokens.

            Example:
              ringfort identity rotate-keys --data /srv/ringfort
            """)

    @OptionGroup var location: DataOptions
    var data: String { location.path }

    @Flag(help: "Rotate even if that invalidates unexpired tokens, for example after a key has leaked.")
    var force = false

    @OptionGroup var confirmation: Confirmation

    @Flag(help: "Print the result as JSON.")
    var json = false

    func run() throws {
        if force { try confirmation.ask("Rotate the keys, even if that invalidates unexpired tokens?") }
        let directory = CloudFiles.keys(ClusterDirectory(data)).path
        do { try CloudMembership.rotateKeys(in: ClusterDirectory(data), endsTokens: force) } catch {
            throw CommandError("\(error)")
        }
        let done = JSONValue(fields: ["rotated": true, "directory": directory])
        print(json ? done.text : "New tokens are now encrypted with a new key.")
    }
}

/// `ringfort identity passwords`
struct PasswordsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "passwords", abstract: "Show or change the password and lockout policy.",
        discussion: """
            Without options, prints the current policy. A running server applies changes immediately. Per-user options \
            take precedence: see `openstack user set`, for example --ignore-password-expiry.

            Example:
              ringfort identity passwords --data /srv/ringfort --lock-after 5 --lock-for 900 --expire-after 180 --remember 5
            """)

    @OptionGroup var location: DataOptions
    var data: String { location.path }

    private static let most = 100_000_000

    @Option(help: "Lock a user out after this many consecutive wrong passwords; 0 for never.")
    var lockAfter: Int?

    @Option(help: "How long a lockout lasts, in seconds or as 15m, 1h.", transform: OptionValues.wholeSeconds)
    var lockFor: Int?

    @Option(help: "When passwords expire, in days or as 90d, 26w; 0 for never.", transform: OptionValues.wholeDays)
    var expireAfter: Int?

    @Option(help: "How many of a user's previous passwords cannot be reused.")
    var remember: Int?

    @Option(help: "A regular expression that new passwords must match in full; empty allows any password.")
    var match: String?

    @Flag(inversion: .prefixedNo, help: "Require users to change a password that someone else set before they can sign in.")
    var changeFirst: Bool?

    @Flag(help: "Print the result as JSON.")
    var json = false

    func validate() throws {
        for number in [lockAfter, lockFor, expireAfter, remember]
        where number.map({ !(0...Self.most).contains($0) }) ?? false {
            throw ValidationError("Numbers must be from 0 to \(Self.most).")
        }
        guard remember ?? 0 <= PasswordRules.mostRemembered else {
            throw ValidationError("--remember is \(PasswordRules.mostRemembered) at most.")
        }
        do { try PasswordRules.check(pattern: match ?? "") } catch {
            throw ValidationError("--match is not a valid regular expression: \(error)")
        }
    }

    func run() throws {
        let path = try CloudAssembly.identityDatabase(of: data)
        let rules: PasswordRules
        do {
            rules = try PasswordRules.use(path: path) { rules in
                rules.mostFailures = lockAfter ?? rules.mostFailures
                rules.lockSeconds = lockFor ?? rules.lockSeconds
                rules.days = expireAfter ?? rules.days
                rules.remembered = remember ?? rules.remembered
                rules.pattern = match ?? rules.pattern
                rules.mustBeOwn = changeFirst ?? rules.mustBeOwn
            }
        } catch { throw CommandError("the rules can't be read or written: \(error)") }
        print(json ? Self.document(rules).text : Self.text(rules))
    }

    private static func document(_ rules: PasswordRules) -> JSONValue {
        JSONValue(fields: [
            "lock_after": rules.mostFailures, "lock_for": rules.lockSeconds, "expire_after": rules.days,
            "remember": rules.remembered, "match": rules.pattern, "change_first": rules.mustBeOwn,
        ])
    }

    private static func text(_ rules: PasswordRules) -> String {
        [
            rules.mostFailures > 0
                ? "After \(rules.mostFailures) wrong passwords in a row a user is locked out for \(rules.lockSeconds) s."
                : "Account lockout is off.",
            rules.days > 0 ? "Passwords expire after \(rules.days) days." : "Passwords don't expire.",
            rules.remembered > 0
                ? "Users cannot reuse their last \(rules.remembered) passwords."
                : "Old passwords can be used again.",
            rules.pattern.isEmpty ? "New passwords need not match a pattern." : "New passwords match \(rules.pattern).",
            rules.mustBeOwn
                ? "Users must change a password that someone else set before they can sign in."
                : "Users need not change a password that someone else set.",
        ].joined(separator: "\n")
    }
}
