import Glibc

/// The first 1,000 paths that begin with `prefix`, in one directory. Those of directories end with a slash.
package func filePaths(startingWith prefix: String) -> [String] {
    let maxPaths = 1000
    let literal = prefix.map { #"\*?["#.contains($0) ? "\\\($0)" : String($0) }.joined()
    var found = glob_t()
    defer { globfree(&found) }
    guard glob(literal + "*", GLOB_MARK, nil, &found) == 0 else { return [] }
    return (0..<min(Int(found.gl_pathc), maxPaths)).compactMap { found.gl_pathv[$0] }.map { String(cString: $0) }
}
