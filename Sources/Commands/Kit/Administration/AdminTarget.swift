import ArgumentParser

/// Which cluster an administrator's command acts on.
enum AdminTarget: Equatable {
    case node(data: String)
    case login(name: String)
    /// The one that the `OS_*` variables name, or else the chosen login's.
    case usualCloud

    /// What the package's data directory holds.
    enum PackageNode {
        case absent, present
        /// There is one, but this user cannot read it.
        case closed
    }

    /// Options come first. A machine's own node comes before any login, even if it cannot be used.
    ///
    /// - Parameter configured: the directory that the environment or the service's file names.
    init(data: String?, login: String?, configured: String?, packageNode: PackageNode, hasCloud: Bool) throws {
        guard data != "" else { throw ValidationError("--data must not be empty") }
        guard data == nil || login == nil else { throw ValidationError("Give either --data or --login.") }
        if let login {
            self = .login(name: login)
        } else if let directory = data ?? configured ?? (packageNode == .present ? DataOptions.packageDirectory : nil) {
            self = .node(data: directory)
        } else if packageNode == .absent, hasCloud {
            self = .usualCloud
        } else {
            let other = hasCloud ? "pass --login NAME" : "run `ringfort login URL`"
            let here =
                packageNode == .closed
                ? "To use \(DataOptions.packageDirectory), run the command with sudo."
                : "A new node is set up with `ringfort init`."
            throw ValidationError(
                "No data directory: pass --data DIR or set RINGFORT_DATA. \(here) For a cluster elsewhere, \(other).")
        }
    }
}
