import ArgumentParser
import CommandKit
import Glibc
import Launch

extension CompletionKind {
    /// A cloud that does not respond must not hold up the shell.
    private static let timeoutSeconds: UInt32 = 5

    /// Names from the cloud that the command line so far would use. A failure completes nothing.
    static func names(_ kinds: NamedResource..., orFiles: Bool = false) -> CompletionKind {
        .custom { words, _, prefix in
            let paths = orFiles ? files(startingWith: prefix) : []
            guard !prefix.contains("/") else { return paths }
            signal(SIGALRM) { _ in _exit(0) }
            alarm(timeoutSeconds)
            // Nothing may ask for a password.
            dup2(open("/dev/null", O_RDONLY), STDIN_FILENO)
            let session = try? CloudAccessOptions.signIn(
                data: value(of: "--data", in: words), cloud: value(of: "--os-cloud", in: words),
                login: value(of: "--login", in: words))
            return plain(kinds.flatMap { (try? session?.names(of: $0)) ?? [] }, startingWith: prefix) + paths
        }
    }

    private static func files(startingWith prefix: String) -> [String] {
        func matches(_ typed: String) -> [String] {
            let start = expandingHome(typed)
            return plain(filePaths(startingWith: start), startingWith: start).map { typed + $0.dropFirst(start.count) }
        }
        let found = matches(prefix)
        // The shell would end the word after a single completion, so a directory comes with its contents.
        return found.count == 1 && found[0].hasSuffix("/") ? found + matches(found[0]) : found
    }

    private static func expandingHome(_ path: String) -> String {
        guard path.hasPrefix("~/"), let home = getenv("HOME") else { return path }
        return String(cString: home) + path.dropFirst()
    }

    /// Bash splits `--option=value` into three words.
    private static func value(of option: String, in words: [String]) -> String? {
        let parts = words.flatMap {
            $0.hasPrefix(option + "=") ? [option, String($0.dropFirst(option.count + 1))] : [$0]
        }
        return parts.drop { $0 != option }.dropFirst().first { $0 != "=" }.map(expandingHome)
    }
}
