import Glibc

/// The environment of this process.
package enum ProcessEnvironment {
    /// All variables of this process, as `NAME=VALUE`.
    package static var all: [String] {
        var entries: [String] = []
        while let entry = environ[entries.count] { entries.append(String(cString: entry)) }
        return entries
    }
}
