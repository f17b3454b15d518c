import CPCRE2
import Glibc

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

    /// The work that the patterns of one request may still do. Use one budget for all of them.
    ///
    /// A step is one attempt to match one item of a pattern. It can scan the whole subject, so CPU time is limited too.
    package struct Budget: Sendable {
        fileprivate var steps: Int
        fileprivate let maxTime: Duration
        /// The CPU time that compiling and matching have taken.
        package fileprivate(set) var time = Duration.zero

        package init(steps: Int = 1_000_000, time: Duration = .seconds(1)) {
            self.steps = steps
            maxTime = time
        }
    }

    /// The maximum length of a pattern in bytes.
    package static let maxLength = 4096
    private static let maxNesting: UInt32 = 100
    private static let maxHeapKiB: UInt32 = 4096
    /// Charged for every match, so that a budget also limits the number of matches that fail at once.
    private static let setupSteps = 10
    /// To ignore case in a range, the compiler visits each of its characters: 8 ms for all of Unicode.
    private static let maxCaselessWideRanges = 16
    /// The CPU clock is read whenever the steps since the last reading may have made this many comparisons.
    private static let comparisonsPerReading = 1 << 27

    private let code: OpaquePointer
    private let length: Int

    /// - Parameters:
    ///   - pattern: in Perl's syntax, except that `$` matches only at the very end.
    ///   - isUnicode: whether pattern and subjects are UTF-8. Otherwise every byte is one character.
    package init(_ pattern: String, isUnicode: Bool = true) throws(InvalidPattern) {
        let bytes = Array(pattern.utf8)
        guard bytes.count <= Self.maxLength else {
            throw InvalidPattern(description: "the pattern is longer than \(Self.maxLength) bytes")
        }
        guard !isUnicode || Self.caselessWideRanges(in: bytes) <= Self.maxCaselessWideRanges else {
            throw InvalidPattern(
                description: "a pattern that ignores case has at most \(Self.maxCaselessWideRanges) non-ASCII ranges")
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
        length = bytes.count
    }

    /// Compiles one of many patterns, and deducts the time from `budget`. Throws `InvalidPattern` or `LimitExceeded`.
    package convenience init(_ pattern: String, budget: inout Budget) throws {
        guard budget.time < budget.maxTime else { throw LimitExceeded() }
        let start = threadTime()
        defer { budget.time += threadTime() - start }
        try self.init(pattern)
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
        return try matchesWhole(subject, budget: &budget)
    }

    /// Whether all of `subject` matches. The work is deducted from `budget`.
    package func matchesWhole(_ subject: String, budget: inout Budget) throws(LimitExceeded) -> Bool {
        try match(Array(subject.utf8), options: PCRE2_ANCHORED | PCRE2_ENDANCHORED, &budget)
    }

    private func match(_ subject: [UInt8], options: UInt32, _ budget: inout Budget) throws(LimitExceeded) -> Bool {
        guard budget.steps >= Self.setupSteps, budget.time < budget.maxTime else { throw LimitExceeded() }
        budget.steps -= Self.setupSteps
        guard let context = pcre2_match_context_create_8(nil) else { throw LimitExceeded() }
        defer { pcre2_match_context_free_8(context) }
        guard let data = pcre2_match_data_create_8(1, nil) else { throw LimitExceeded() }
        defer { pcre2_match_data_free_8(data) }
        pcre2_set_heap_limit_8(context, Self.maxHeapKiB)
        let start = threadTime()
        var allowance = Allowance(
            steps: budget.steps, deadline: start + budget.maxTime - budget.time,
            stepsPerReading: max(1, Self.comparisonsPerReading / (subject.count + 1) / (length + 1)))
        let status = withUnsafeMutablePointer(to: &allowance) { allowance in
            pcre2_set_callout_8(context, countStep, allowance)
            return pcre2_match_8(code, subject, subject.count, 0, options, data, context)
        }
        budget.steps = allowance.steps
        budget.time += threadTime() - start
        guard status >= 0 || status == PCRE2_ERROR_NOMATCH else { throw LimitExceeded() }
        return status >= 0
    }

    /// At least the number of ranges that end beyond ASCII, if any part of the pattern may ignore case.
    private static func caselessWideRanges(in pattern: [UInt8]) -> Int {
        let ignoresCase = pattern.indices.contains { index in
            guard pattern[index...].starts(with: "(?".utf8) else { return false }
            return pattern[(index + 2)...].prefix { "^imnrsxJU".utf8.contains($0) }.contains(UInt8(ascii: "i"))
        }
        guard ignoresCase else { return 0 }
        return zip(pattern, pattern.dropFirst()).count { byte, next in
            // An escape can stand for any character, and blanks may be ignored.
            byte == UInt8(ascii: "-") && (next == UInt8(ascii: "\\") || next <= 0x20 || next >= 0x80)
        }
    }

    private static func message(for status: Int32) -> String {
        let capacity = 256
        var buffer = [UInt8](repeating: 0, count: capacity)
        pcre2_get_error_message_8(status, &buffer, capacity)
        return String(decoding: buffer.prefix { $0 != 0 }, as: UTF8.self)
    }
}

/// What one match may still do.
private struct Allowance {
    var steps: Int
    /// On the thread's CPU clock.
    let deadline: Duration
    let stepsPerReading: Int
}

/// PCRE2 calls this before every item of a pattern. A negative result abandons the match.
private func countStep(_: UnsafeMutablePointer<pcre2_callout_block_8>?, _ data: UnsafeMutableRawPointer?) -> Int32 {
    guard let allowance = data?.assumingMemoryBound(to: Allowance.self), allowance.pointee.steps > 0 else {
        return PCRE2_ERROR_CALLOUT
    }
    allowance.pointee.steps -= 1
    guard allowance.pointee.steps % allowance.pointee.stepsPerReading == 0 else { return 0 }
    return threadTime() < allowance.pointee.deadline ? 0 : PCRE2_ERROR_CALLOUT
}

/// The CPU time of the calling thread, which other load on the machine does not advance.
private func threadTime() -> Duration {
    var time = timespec()
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
    return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
}
