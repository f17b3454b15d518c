import Daemon
import JSON

/// A JSON file with a member `version`, such as those of a data directory.
package struct JSONFile: Equatable, Sendable {
    package let path: String
    private let version: Int
    private let advice: String?

    /// - Parameters:
    ///   - version: the only one that this program knows.
    ///   - advice: what the operator can do if the file is damaged.
    package init(_ path: String, version: Int, advice: String? = nil) {
        self.path = path
        self.version = version
        self.advice = advice
    }

    /// `nil` if there is no file.
    package func read<Value: Decodable>(_ type: Value.Type, limit: Int) throws -> Value? {
        try AtomicFile.read(path, limit: limit).map { try decode(type, from: $0) }
    }

    /// Throws a `CommandError` that names the file and the field.
    package func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8]) throws -> Value {
        do {
            let json = try JSONValue(parsing: bytes)
            try json.requireVersion(version, of: path)
            return try json.read()
        } catch let error where !(error is CommandError) {
            throw CommandError("\(path) is damaged: \(error)" + (advice.map { ". \($0)" } ?? ""))
        }
    }

    /// The file's contents: the version, and then the members of `value` that are not `nil`.
    package func encode(_ value: some Encodable) -> [UInt8] {
        JSONValue(fields: ["version": version]).merging(ValueEncoder.encode(value, omittingNil: true)).encoded
    }
}
