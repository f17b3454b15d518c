import Glibc
import LocalNode

/// Chooses files and objects by their paths below the folder that is copied.
package struct PathFilter: Sendable {
    /// A shell pattern for each level of a path. What matches a folder matches all that is in it.
    package struct Pattern: Sendable {
        fileprivate let levels: [String]

        private static let anyLevels = "**"

        /// A pattern with a slash before its end starts at the top. One that ends with a slash matches only folders.
        package init(parsing text: String) throws {
            let bytes = Array(text.utf8)
            var levels = bytes.split(separator: ObjectKey.slash).map(\.text).filter { $0 != "." }
            guard !levels.isEmpty, !levels.contains("..") else {
                throw CommandError("expected a pattern for paths below the folder, such as '*.tmp' or 'cache/'")
            }
            if !bytes.dropLast().contains(ObjectKey.slash) { levels.insert(Self.anyLevels, at: 0) }
            if levels.last == Self.anyLevels { levels[levels.count - 1] = "*" }
            self.levels = bytes.last == ObjectKey.slash ? levels + ["*"] : levels
        }

        package var matchesEverything: Bool { levels.drop { $0 == Self.anyLevels } == ["*"] }

        /// A folder's path ends with an empty level, which only a pattern for all of its contents matches.
        fileprivate func matches(_ path: [String]) -> Bool {
            // The numbers of the path's levels that the pattern so far can have used.
            var counts = [0]
            for level in levels {
                guard let least = counts.first else { return false }
                counts =
                    level == Self.anyLevels
                    ? Array(least...path.count)
                    : counts.filter { $0 < path.count && fnmatch(level, path[$0], 0) == 0 }.map { $0 + 1 }
            }
            return !counts.isEmpty
        }
    }

    private let included: [Pattern]
    private let excluded: [Pattern]
    /// Precedes every path.
    var prefix = ObjectKey("")
    /// Patterns of `mc` for whole paths, in which `*` also matches slashes, and only `*` and `?` are special.
    var excludedPaths: [String] = []

    /// With no `included` pattern, everything is included. An `excluded` one takes precedence.
    package init(included: [Pattern] = [], excluded: [Pattern] = []) {
        self.included = included
        self.excluded = excluded
    }

    /// Equal for filters with the same patterns.
    var fingerprint: String { "\(included.map(\.levels)) \(excluded.map(\.levels))" + excludedPaths.joined() }

    func selects(_ path: ObjectKey) -> Bool {
        !excludes(path) && (included.isEmpty || matches(included, path))
            && !excludedPaths.contains { fnmatch($0.replacing("[", with: "[[]"), path.description, FNM_NOESCAPE) == 0 }
    }

    /// For a path that ends with a slash, whether everything in that folder is excluded.
    func excludes(_ path: ObjectKey) -> Bool { !excluded.isEmpty && matches(excluded, path) }

    private func matches(_ patterns: [Pattern], _ path: ObjectKey) -> Bool {
        let levels = (prefix + path).bytes.split(separator: ObjectKey.slash, omittingEmptySubsequences: false).map(
            \.text)
        return patterns.contains { $0.matches(levels) }
    }
}
