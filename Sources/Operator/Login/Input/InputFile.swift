import CYaml
import Daemon
import Encoding
import Glibc
import TextFiles

/// Reads and checks files that the user has written. They can hold secrets, so errors name a line but never quote it.
package enum InputFile {
    private static let maxYAMLDepth = 64

    package static func read(_ path: String, limit: Int) throws -> [UInt8] {
        try existing(path, limit: limit) { try AtomicFile.read(path, limit: limit) }
    }

    package static func text(_ path: String, limit: Int) throws -> String {
        try existing(path, limit: limit) { try TextFile.read(path, limit: limit) }
    }

    private static func existing<Content>(_ path: String, limit: Int, _ read: () throws -> Content?) throws -> Content {
        do {
            guard let content = try read() else { throw LaunchError("\(path) does not exist") }
            return content
        } catch let error as FileError where error.code == EFBIG {
            throw LaunchError("\(path) exceeds the limit of \(limit) bytes")
        }
    }

    /// Checks the syntax with the event parser in Yams. Its tree parser quotes the input.
    package static func checkYAML(_ bytes: [UInt8], from path: String) throws {
        let parser = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)
        defer { parser.deallocate() }
        guard yaml_parser_initialize(parser) == 1 else { throw LaunchError("there is no memory to read \(path)") }
        defer { yaml_parser_delete(parser) }
        try (bytes + [10]).withUnsafeBufferPointer { buffer in
            yaml_parser_set_input_string(parser, buffer.baseAddress, buffer.count)
            var depth = 0
            while depth <= maxYAMLDepth {
                var event = yaml_event_t()
                guard yaml_parser_parse(parser, &event) == 1 else {
                    throw LaunchError("\(path) is not valid YAML: \(problem(of: parser.pointee, in: bytes))")
                }
                defer { yaml_event_delete(&event) }
                switch event.type {
                case YAML_SEQUENCE_START_EVENT, YAML_MAPPING_START_EVENT: depth += 1
                case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT: depth -= 1
                case YAML_STREAM_END_EVENT: return
                default: break
                }
            }
            throw LaunchError("\(path) is nested more than \(maxYAMLDepth) levels deep")
        }
    }

    private static func problem(of parser: yaml_parser_t, in bytes: [UInt8]) -> String {
        let problem = parser.problem.map { String(cString: $0) } ?? "an error"
        guard parser.error != YAML_READER_ERROR else {
            return "\(problem) in \(SavedText.position(of: parser.problem_offset, in: bytes)). Save it as UTF-8 text."
        }
        let hints = [
            ("\n\t", " Indent with spaces, not tabs."), ("```", " Remove the Markdown code fence."),
            ("\u{A0}", " The file has no-break spaces."),
        ]
        let hint = hints.first { text, _ in bytes.contains(Array(text.utf8)) }?.1 ?? ""
        return "\(problem) in line \(parser.problem_mark.line + 1).\(hint)"
    }
}
