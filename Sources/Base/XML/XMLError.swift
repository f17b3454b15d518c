/// Why a document cannot be parsed.
package enum XMLError: Error {
    case outOfMemory
    case malformed(Problem)

    /// Where parsing stopped, and why.
    package struct Problem: Sendable {
        package let cause: String
        /// Both count from 1.
        package let line, column: Int
        /// The name of the innermost open element.
        package let element: [UInt8]?
        /// Whether the likely cause is a wrong encoding or an unescaped character.
        package let isInvalidText: Bool
    }
}
