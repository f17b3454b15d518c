package import Access

/// A directory of key files, each named by its number.
package struct KeyDirectory: Sendable, CustomStringConvertible, ExpressibleByStringInterpolation {
    package let path: String
    private let files: SecretFiles

    package init(_ path: String, files: SecretFiles = .plain) {
        self.path = path
        self.files = files
    }

    package init(stringLiteral path: String) { self.init(path) }

    package var description: String { path }

    subscript(number: Int) -> String { "\(path)/\(number)" }

    func read(_ number: Int) throws -> [UInt8]? { try files.read(self[number]) }

    func write(_ key: [UInt8], as number: Int) throws { try files.write(key, to: self[number]) }
}
