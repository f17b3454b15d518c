import NIOCore
import Testing

@testable import S3Protocol
@testable import XML

@Suite struct XMLTests {
    private func parse(_ text: String) throws -> XMLElement { try XMLElement.parse(Array(text.utf8)) }

    @Test func valuesAreWrittenAndEscaped() throws {
        var xml = XMLWriter("R", hasNamespace: false, capacity: 0)
        xml.add("A", epochSeconds: 1_255_369_830)
        xml.add("B", quoted: Array("abc-2".utf8))
        xml.add("C", quoted: Array("<".utf8))
        for number in [0, 9, 10, -1, Int64.max] { xml.add("N", number) }
        xml.add("U", UInt64.max)
        xml.add("E", [UInt8]())
        let expected =
            "<R><A>2009-10-12T17:50:30.000Z</A><B>&quot;abc-2&quot;</B><C>&quot;&lt;&quot;</C><N>0</N><N>9</N>"
            + "<N>10</N><N>-1</N><N>9223372036854775807</N><U>18446744073709551615</U><E></E></R>"
        #expect(String(buffer: xml.finish()) == XMLWriter.declaration + expected)
    }

    @Test func everyByteIsWrittenAsXMLAllows() throws {
        for byte in UInt8.min...UInt8.max {
            let start = Array(repeating: UInt8(ascii: "a"), count: Int(byte) % 70)
            var xml = XMLWriter("R")
            xml.add("K", start + [byte])
            let isCarried = (32..<128).contains(byte) || [9, 10, 13].contains(byte)
            let read = try XMLElement.parse(Array(buffer: xml.finish())).value(of: "K")
            #expect(read == start + (isCarried ? [byte] : Array("\u{FFFD}".utf8)))
        }
    }

    @Test func elementsAreFoundWithAndWithoutNamespace() throws {
        for start in ["<Delete>", "<Delete xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"] {
            let root = try parse(start + "<Object><Key>a &amp; b&#10;</Key></Object><Quiet> true </Quiet></Delete>")
            #expect(root.has("Delete"))
            #expect(root.child("Object")?.value(of: "Key") == Array("a & b\n".utf8))
            #expect(root.child("Quiet")?.trimmedText == Array("true".utf8))
            #expect(root.all("Object").count == 1)
        }
        let grantee = try parse(
            "<a:Grantee xmlns:a=\"x\" xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\" xsi:type=\"Group\"/>")
        #expect(grantee.has("Grantee"))
        #expect(grantee.attributes.last == XMLElement.Attribute(name: Array("type".utf8), value: Array("Group".utf8)))
    }

    @Test(arguments: [
        "", "<a>", "<a></b>", "<a/><b/>", "plain",
        "<!DOCTYPE a [<!ENTITY b \"bbbbbbbbbb\"><!ENTITY c \"&b;&b;&b;&b;\">]><a>&c;</a>",
        "<!DOCTYPE a SYSTEM \"file:///etc/passwd\"><a/>",
        String(repeating: "<a>", count: 40) + String(repeating: "</a>", count: 40),
        "<a>" + String(repeating: "<b/>", count: 100_001) + "</a>",
    ])
    func brokenAndHostileDocumentsAreMalformed(document: String) {
        let error = #expect(throws: S3Error.self) { try parse(document) }
        #expect(error?.code == .malformedXML)
    }

    @Test func whatIsWrittenIsReadAgain() throws {
        let texts = ["", "plain", "a<b>&\"'\r\n\t", "ü☃😀", "]]>", " blanks "]
        var xml = XMLWriter("Root")
        for text in texts { xml.add("Text", Array(text.utf8)) }
        xml.add("Inner") { $0.add("Number", -5) }
        xml.add("Flag", true)
        let root = try XMLElement.parse(Array(xml.finish().readableBytesView))
        #expect(root.all("Text").map { String(decoding: $0.text, as: UTF8.self) } == texts)
        #expect(root.child("Inner")?.value(of: "Number") == Array("-5".utf8))
        #expect(root.value(of: "Flag") == Array("true".utf8))
    }

    @Test func charactersThatXMLCannotCarryAreReplaced() throws {
        var xml = XMLWriter("Root")
        xml.add("Text", [65, 0, 1, 66])
        #expect(
            try XMLElement.parse(Array(xml.finish().readableBytesView)).value(of: "Text")
                == Array("A\u{FFFD}\u{FFFD}B".utf8))
    }
}
