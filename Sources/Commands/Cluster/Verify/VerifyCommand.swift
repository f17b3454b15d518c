import ArgumentParser

/// `ringfort verify`: every copy of some objects, read and checked where it is.
struct VerifyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify",
        abstract: "Verify every replica of an object, or of all objects in a container or account.",
        discussion: """
            Each device reads its whole replica from disk, bypassing caches, and checks it; only the result crosses \
            the network. A replica is ok, missing, older (than the newest one), damaged or unreachable. Damaged \
            replicas are quarantined. The command prints the replicas that are not ok, or all of them with --json. The \
            exit code is 1 if any replica is not ok. The fragments of erasure-coded objects are checked too.

            It also verifies an object's versions and what it points to, in any container: parts, a body in another \
            storage policy, segments and symlink targets. If one of those is not ok, missing or replaced, the object \
            is printed as affected, and the exit code is 1. It is also 1 for a bucket that a migration is still \
            filling, because its source is not checked.

            Examples:
              ringfort verify AUTH_admin --data ./data
              ringfort verify AUTH_admin/photos --data ./data
              ringfort verify AUTH_admin/photos/cat.jpg --data ./data --json
            """)

    @OptionGroup var location: DataOptions
    var data: String { location.path }

    @Flag(help: "Print the result as JSON.")
    var json = false

    @Argument(
        help: "ACCOUNT, ACCOUNT/CONTAINER or ACCOUNT/CONTAINER/OBJECT. The account's AUTH_ prefix is optional.")
    var name: String

    func run() throws {
        guard let path = StorePath(name) else {
            throw ValidationError("\(name) is not ACCOUNT[/CONTAINER[/OBJECT]]")
        }
        guard try Verification.run(path, in: ClusterDirectory(data), json: json) else { throw ExitCode(1) }
    }
}
