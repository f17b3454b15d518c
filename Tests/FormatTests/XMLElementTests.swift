import Testing
import XML

@Suite struct XMLElementTests {
    private func problem(_ text: String, maxElements: Int = 100) -> XMLError.Problem? {
        do { _ = try XMLElement(parsing: Array(text.utf8), maxElements: maxElements) } catch {
            if case .malformed(let problem) = error { return problem }
        }
        return nil
    }

    @Test func dropsPrefixes() throws {
        let root = try XMLElement(parsing: Array("<p:a p:k='v'><p:b> &lt; </p:b></p:a>".utf8), maxElements: 2)
        #expect(root.has("a") && !root.has("ab"))
        #expect(root.attributes.first?.name == Array("k".utf8))
        #expect(root.child("b")?.trimmedText == Array("<".utf8))
    }

    @Test func limits() {
        func nested(_ depth: Int) -> String {
            String(repeating: "<a>", count: depth) + String(repeating: "</a>", count: depth)
        }
        #expect(problem(nested(32)) == nil)
        #expect(problem(nested(33)) != nil)
        #expect(problem("<a><b/><b/></a>", maxElements: 2)?.cause == "more than 32 levels or 2 elements")
        #expect(problem("<!DOCTYPE a><a/>")?.cause == "DOCTYPE is not allowed")
    }

    @Test func locatesAProblem() throws {
        let found = try #require(problem("<a>\n<b>&x;</b></a>"))
        #expect([found.line, found.column] == [2, 4])
        #expect(found.element == Array("b".utf8))
        #expect(found.isInvalidText)
    }
}
