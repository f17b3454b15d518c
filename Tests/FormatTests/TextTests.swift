import Encoding
import Testing

struct TextTests {
    @Test(arguments: ["a%+9b", "%-0", "% 9", "%", "%4", "%4g", "%g4"])
    func percentSignWithoutTwoDigitsIsNoEscape(text: String) {
        #expect(PercentEncoding.decoded(text.utf8) == Array(text.utf8))
        #expect(PercentEncoding.strictlyDecoded(query: text.utf8) == nil)
    }

    @Test func escapesAreDecodedOnce() {
        #expect(PercentEncoding.decoded("%2541+%c3%A9%%2f".utf8) == Array("%41+é%/".utf8))
        #expect(PercentEncoding.strictlyDecoded(query: "%25+%2B".utf8) == Array("% +".utf8))
    }

    @Test func onlyUnreservedCharactersStayPlain() {
        #expect(PercentEncoding.encoded("aZ9-._~/ @[é".utf8) == Array("aZ9-._~/%20%40%5B%C3%A9".utf8))
        #expect(PercentEncoding.encoded("a/b".utf8, keepsSlashes: false) == Array("a%2Fb".utf8))
        #expect(PercentEncoding.normalized(ArraySlice("%41+%2b/%".utf8)) == ArraySlice("A%20%2B%2F%25".utf8))
    }

    @Test func markupIsEscapedEvenBeforeCombiningMarks() {
        #expect(Markup.escaped("<\u{301}a b=\"&\">") == "&lt;\u{301}a b=&quot;&amp;&quot;&gt;")
    }

    @Test func columnsFitTheirCellsButNotNotes() {
        var table = TextTable("NAME", "SIZE", "STATE")
        table.add("é", "10 GiB", "up")
        table.add("  a note that is longer than the columns")
        table.add("second", "0", "")
        #expect(
            table.lines == [
                "NAME    SIZE    STATE", "é       10 GiB  up", "  a note that is longer than the columns", "second  0",
            ])
    }

    @Test(arguments: [("a,\"b\"", "\"a,\"\"b\"\"\""), (" =1+1", "\"' =1+1\""), ("", "\"\"")])
    func spreadsheetCellsAreQuotedAndNeverFormulas(text: String, cell: String) {
        #expect(CSV.spreadsheetCell(text) == cell)
    }

    @Test(arguments: [("", ""), (" \t\r\n", ""), ("a", "a"), ("\u{A0} a b\r\n", "a b")])
    func whiteSpaceIsTrimmed(text: String, expected: String) { #expect(text.trimmed == expected) }
}
