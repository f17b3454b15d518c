import Patterns
import Testing

@Suite struct RegularExpressionTests {
    @Test func findsPartsAndMatchesWholes() throws {
        let expression = try RegularExpression(#"a|ab\w"#)
        #expect(try expression.isFound(in: "xax"))
        #expect(try !expression.isFound(in: ""))
        #expect(try expression.matchesWhole("abé"))
        #expect(try !expression.matchesWhole("xa"))
        #expect(try RegularExpression("").matchesWhole(""))
        #expect(try !RegularExpression("^admin$").isFound(in: "admin\n"))
    }

    @Test func refusesMalformedAndOversizedPatterns() {
        func nested(_ open: String, _ close: String, _ depth: Int) -> String {
            String(repeating: open, count: depth) + "a" + String(repeating: close, count: depth)
        }
        for pattern in ["(", "[a", #"\C"#, "((a{999}b){999}){999}", nested("(", ")", 101), nested("[", "]", 4000)] {
            #expect(throws: RegularExpression.InvalidPattern.self) { try RegularExpression(pattern) }
        }
    }

    @Test(arguments: ["(a+)+$", "(a|aa)+$", "(?:(?R))", "a.*a.*a.*a.*[bc]"])
    func abandonsExpensiveMatches(pattern: String) throws {
        let expression = try RegularExpression(pattern)
        #expect(throws: RegularExpression.LimitExceeded.self) {
            try expression.isFound(in: String(repeating: "a", count: 250) + "!")
        }
    }

    @Test func matchesShareABudget() throws {
        let expression = try RegularExpression("z")
        var budget = RegularExpression.Budget(steps: 1000)
        #expect(throws: RegularExpression.LimitExceeded.self) {
            for _ in 0..<1000 { _ = try expression.isFound(in: [1], budget: &budget) }
        }
    }

    /// Each of the few steps scans the rest of the subject.
    @Test func timeIsLimitedWhereStepsAreNot() throws {
        let expression = try RegularExpression("a*+[bc]")
        var budget = RegularExpression.Budget(steps: .max, time: .milliseconds(20))
        #expect(throws: RegularExpression.LimitExceeded.self) {
            try expression.isFound(in: Array(repeating: UInt8(ascii: "a"), count: 300_000), budget: &budget)
        }
        #expect(throws: RegularExpression.LimitExceeded.self) { try expression.matchesWhole("ab", budget: &budget) }
        #expect(throws: RegularExpression.LimitExceeded.self) { try RegularExpression("a", budget: &budget) }
    }

    @Test func limitsRangesThatAreSlowToCompile() throws {
        let ranges = String(repeating: #"[ -\x{10ffff}]"#, count: 17)
        #expect(throws: RegularExpression.InvalidPattern.self) { try RegularExpression("(?xi)" + ranges) }
        #expect(try RegularExpression(ranges).matchesWhole(String(repeating: "é", count: 17)))
        #expect(try RegularExpression("(?i)[а-я]").matchesWhole("Ж"))
    }

    @Test(arguments: [
        (#"[\]"#, #"a\b"#, true), (#"[\d]"#, "1", false), (#"\d"#, "d", true), (#"\<b\>"#, "a b c", true),
        (#"\<b"#, "ab", false), ("a.b", "a\nb", true), ("^[^]a]$", "]", false), (#"^[[:digit:]\]+$"#, #"1\"#, true),
        ("^a{,2}$", "aa", true), (#"\.\w"#, ".x", true),
    ])
    func posixPatternsKeepTheirMeaning(pattern: String, subject: String, isFound: Bool) throws {
        #expect(try RegularExpression.posixExtended(pattern).isFound(in: subject) == isFound)
    }
}
