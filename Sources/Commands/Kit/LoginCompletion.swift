package import ArgumentParser
import Login

extension CompletionKind {
    /// The clouds of `clouds.yaml`.
    package static var clouds: CompletionKind {
        .custom { _, _, prefix in plain((try? CloudsFile().names) ?? [], startingWith: prefix) }
    }

    /// The saved logins.
    package static var logins: CompletionKind {
        .custom { _, _, prefix in plain(SavedLogin.names, startingWith: prefix) }
    }

    /// Other users choose names, and shells insert completions unquoted or even expand them.
    package static func plain(_ names: [String], startingWith prefix: String) -> [String] {
        Set(names).sorted().filter { name in
            name.hasPrefix(prefix) && !name.isEmpty && !name.hasPrefix("-")
                && name.unicodeScalars.allSatisfy {
                    $0.properties.isAlphabetic || "0123456789._-+@/".unicodeScalars.contains($0)
                }
        }
    }
}
