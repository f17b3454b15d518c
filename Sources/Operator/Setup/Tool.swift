import Daemon

/// Runs a program of the system.
enum Tool {
    /// Waits for as long as it runs. Returns what it has printed, without the final line break.
    @discardableResult
    static func run(_ arguments: [String]) throws -> String {
        let child = try ChildProcess(arguments)
        while true {
            guard let succeeded = child.wait(milliseconds: 1000) else { continue }
            let text = child.text.hasSuffix("\n") ? String(child.text.dropLast()) : child.text
            guard succeeded else { throw SetupError("`\(arguments.joined(separator: " "))` failed: \(text)") }
            return text
        }
    }
}
