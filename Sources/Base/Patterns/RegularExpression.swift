import CPCRE2

/// A user's regular expression, compiled and matched by PCRE2 with limits on size, nesting, memory and work.
///
///     let expression = try RegularExpression("^admins?$")
///     try expression.isFound(in: "admin")  // true
///
/// Unchecked: PCRE2 does not modify compiled code while matching, so threads can share it.
package final class RegularExpression: @unchecked Sendable {
    /// The pattern is malformed or exceeds a limit.
    package struct InvalidPattern: Error, CustomStringConvertible {
        package let description: String
    }

    /// Matching was abandoned at a limit, so the result is unknown. Callers must fail closed.
    package struct LimitExceeded: Error {}

    /// The work that one or more matches may still do. A step is one attempt to match one item of a pattern.
    package struct Budget: Sendable {
        fileprivate var steps: Int

        package init(steps: Int = 1_000_000) { self.steps = steps }
    }

    /// The maximum length of a pattern in bytes.
    package static let maxLength = 4096
    private static let maxNesting: UInt32 = 100
    private static let maxHeapKiB: UInt32 = 4096
    /// Charged for every match, so that a budget also limits the number of matches that fail at once.
    private static let setupSteps = 10

    private let code: OpaquePointer

    /// - Parameters:
    ///   - pattern: in Perl's syntax, except that `$` matches only at the very end.
    ///   - isUnicode: whether pattern and subjects are UTF-8. Otherwise every byte is one character.
    package init(_ pattern: String, isUnicode: Bool = true) throws(InvalidPattern) {
        let bytes = Array(pattern.utf8)
        guard bytes.count <= Self.maxLength else {
            throw InvalidPattern(description: "the pattern is longer than \(Self.maxLength) bytes")
        }
        guard let context = pcre2_compile_context_create_8(nil) else {
            throw InvalidPattern(description: "out of memory")
        }
        defer { pcre2_compile_context_free_8(context) }
        pcre2_set_parens_nest_limit_8(context, Self.maxNesting)
        // PCRE2's own match limit starts again at every position of the subject. Callouts count all of the work.
        var options = PCRE2_AUTO_CALLOUT | PCRE2_DOLLAR_ENDONLY | PCRE2_NEVER_BACKSLASH_C
        if isUnicode { options |= PCRE2_UTF | PCRE2_UCP }
        var status: Int32 = 0
        var offset = 0
        guard let code = pcre2_compile_8(bytes, bytes.count, options, &status, &offset, context) else {
            throw InvalidPattern(description: "\(Self.message(for: status)) at byte \(offset)")
        }
        self.code = code
    }

    deinit { pcre2_code_free_8(code) }

    /// The size of the compiled pattern in bytes. Counted repetitions can make it much larger than the pattern.
    package var compiledSize: Int {
        var size = 0
        pcre2_pattern_info_8(code, UInt32(PCRE2_INFO_SIZE), &size)
        return size
    }

    /// Whether any part of `subject` matches, within the default budget.
    package func isFound(in subject: String) throws(LimitExceeded) -> Bool {
        var budget = Budget()
        return try isFound(in: Array(subject.utf8), budget: &budget)
    }

    /// Whether any part of `subject` matches. The work is deducted from `budget`.
    package func isFound(in subject: [UInt8], budget: inout Budget) throws(LimitExceeded) -> Bool {
        try match(subject, options: 0, &budget)
    }

    /// Whether all of `subject` matches, within the default budget.
    package func matchesWhole(_ subject: String) throws(LimitExceeded) -> Bool {
        var budget = Budget()
        return try match(Array(subject.utf8), options: PCRE2_ANCHORED | PCRE2_ENDANCHORED, &budget)
    }

    private func match(_ subject: [UInt8], options: UInt32, _ budget: inout Budget) throws(LimitExceeded) -> Bool {
        guard budget.steps >= Self.setupSteps else { throw LimitExceeded() }
        budget.steps -= Self.setupSteps
        guard let context = pcre2_match_context_create_8(nil) else { throw LimitExceeded() }
        defer { pcre2_match_context_free_8(context) }
        guard let data = pcre2_match_data_create_8(1, nil) else { throw LimitExceeded() }
        defer { pcre2_match_data_free_8(data) }
        pcre2_set_heap_limit_8(context, Self.maxHeapKiB)
        let status = withUnsafeMutablePointer(to: &budget.steps) { steps in
            pcre2_set_callout_8(context, countStep, steps)
            return pcre2_match_8(code, subject, subject.count, 0, options, data, context)
        }
        guard status >= 0 || status == PCRE2_ERROR_NOMATCH else { throw LimitExceeded() }
        return status >= 0
    }

    private static func message(for status: Int32) -> String {
        let capacity = 256
        var buffer = [UInt8](repeating: 0, count: capacity)
        pcre2_get_error_message_8(status, &buffer, capacity)
        return String(decoding: buffer.prefix { $0 != 0 }, as: UTF8.self)
    }
}

/// PCRE2 calls this before every item of a pattern. A negative result abandons the match.
private func countStep(_: UnsafeMutablePointer<pcre2_callout_block_8>?, _ budget: UnsafeMutableRawPointer?) -> Int32 {
    guard let steps = budget?.assumingMemoryBound(to: Int.self), steps.pointee > 0 else { return PCRE2_ERROR_CALLOUT }
    steps.pointee -= 1
    return 0
}
