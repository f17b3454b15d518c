import NIOCore
import Testing

@testable import Tar

@Suite struct TarReaderTests {
    private static let pieces = [1, 100, 512, 1000, 1 << 20]

    /// A header with what follows it, in whole blocks.
    private func entry(
        _ name: String, _ body: String = "", type: Character = "0", size: String? = nil, prefix: String? = nil,
        change: (inout [UInt8]) -> Void = { _ in }
    ) -> [UInt8] {
        var block = [UInt8](repeating: 0, count: TarHeader.length)
        func put(_ text: String, _ offset: Int) {
            block.replaceSubrange(offset..<offset + text.utf8.count, with: Array(text.utf8))
        }
        put(name, 0)
        put(size ?? String(body.utf8.count, radix: 8), 124)
        block[156] = type.asciiValue ?? 0
        if let prefix {
            put("ustar", 257)
            put(prefix, 345)
        }
        change(&block)
        put("        ", 148)
        put(String(block.reduce(0) { $0 + Int($1) }, radix: 8) + "\0", 148)
        return block + Array(body.utf8) + [UInt8](repeating: 0, count: -body.utf8.count & 511)
    }

    private func record(_ name: String, _ value: String) -> String {
        let rest = " \(name)=\(value)\n"
        var length = rest.utf8.count
        while String(length).utf8.count + rest.utf8.count != length { length += 1 }
        return "\(length)\(rest)"
    }

    /// What comes of an archive that is fed in pieces of this size.
    private func transcript(_ archive: [UInt8], piece: Int = 1000, reader: TarReader? = nil) -> [String] {
        var reader = reader ?? TarReader { $0 == "user.other" ? nil : Array($0.utf8) }
        var transcript: [String] = []
        var content: [UInt8] = []
        func read() {
            while let event = reader.next() {
                switch event {
                case .file(let file):
                    let headers = file.attributes.map { String(decoding: $0.name + [61] + $0.value, as: UTF8.self) }
                    transcript.append(
                        ([String(decoding: file.name, as: UTF8.self), String(file.size)] + headers).joined(
                            separator: " ") + (file.isSparse ? " sparse" : ""))
                case .bytes(let bytes): content += bytes.readableBytesView
                case .fileEnd:
                    transcript.append("<" + String(decoding: content, as: UTF8.self) + ">")
                    content = []
                case .end: transcript.append("end")
                case .failure(let problem): transcript.append(problem.rawValue)
                }
            }
        }
        for start in stride(from: 0, to: archive.count, by: piece) {
            reader.feed(ByteBuffer(bytes: archive[start..<min(start + piece, archive.count)]))
            read()
        }
        reader.finish()
        read()
        return transcript
    }

    @Test(arguments: pieces)
    func files(_ piece: Int) {
        let long = String(repeating: "y", count: 600)
        let archive =
            entry("a", "1") + entry("folder/", type: "5") + entry("link", type: "2", size: "777")
            + entry("old/", type: "\0") + entry("b", long, type: "\0") + entry("c", prefix: "x/y")
            + entry("d", "skipped", type: "V") + entry("e", "7", type: "7") + [UInt8](repeating: 0, count: 1024)
            + entry("behind", "2")
        #expect(
            transcript(archive, piece: piece) == [
                "a 1", "<1>", "b 600", "<\(long)>", "x/y/c 0", "<>", "e 1", "<7>", "end",
            ])
    }

    @Test(arguments: pieces)
    func longNamesAndAttributes(_ piece: Int) {
        let long = String(repeating: "z", count: 700)
        let all = record("SCHILY.xattr.user.meta.lunch", "soup") + record("mtime", "1.5")
        let own =
            record("path", "ü\n=x") + record("SCHILY.xattr.user.meta.lunch", "fish") + record("size", "2")
            + record("SCHILY.xattr.user.mime_type", "a/b") + record("SCHILY.xattr.user.other", "x")
        let archive =
            entry("././@LongLink", long + "\0", type: "L") + entry("zz", "1") + entry("g", all, type: "g")
            + entry("x", own, type: "x") + entry("short", "22", size: "0") + entry("next", "3")
        #expect(
            transcript(archive, piece: piece) == [
                "\(long) 1", "<1>", "ü\n=x 2 user.meta.lunch=fish user.mime_type=a/b", "<22>",
                "next 1 user.meta.lunch=soup", "<3>", "end",
            ])
    }

    @Test(arguments: pieces)
    func holes(_ piece: Int) {
        let map = [UInt8](repeating: 0, count: 504)
        let archive =
            entry("a", type: "S", size: "1") { $0[482] = 1 } + map + [1] + [UInt8](repeating: 0, count: 7) + map
            + [UInt8](repeating: 0, count: 8) + [120] + [UInt8](repeating: 0, count: 511)
            + entry("x", record("GNU.sparse.major", "1"), type: "x") + entry("b", "1")
        #expect(transcript(archive, piece: piece) == ["a 1 sparse", "<x>", "b 1 sparse", "<1>", "end"])
    }

    /// More than 8 GiB need another notation.
    @Test func sizes() {
        func size(_ bytes: [UInt8]) -> String? {
            transcript(entry("a") { $0.replaceSubrange(124..<136, with: bytes) }).first
        }
        let zeros = [UInt8](repeating: 0, count: 6)
        #expect(size([0x80] + zeros + [2, 0, 0, 0, 5]) == "a 8589934597")
        #expect(size([0x80, 1] + zeros + zeros.dropLast(2)) == "invalid header")
        #expect(size([UInt8](repeating: 0xFF, count: 12)) == "invalid header")
        #expect(size(Array("   17 \0 7777".utf8)) == "a 15")
        #expect(size(Array("00000000018\0".utf8)) == "invalid header")
        #expect(size(Array("-0000000001\0".utf8)) == "invalid header")
    }

    @Test func limitsOfTheCaller() {
        let archive = entry("folder/", type: "5") + entry("L", "long", type: "L") + entry("a")
        #expect(transcript(archive, reader: TarReader(maxHeaders: 3, maxExtensionBytes: 4)) == ["long 0", "<>", "end"])
        #expect(transcript(archive, reader: TarReader(maxHeaders: 2)) == ["too many headers"])
        #expect(transcript(archive, reader: TarReader(maxExtensionBytes: 3)) == [TarProblem.extensionTooLong.rawValue])
    }

    @Test(arguments: pieces)
    func offsets(_ piece: Int) {
        let archive = entry("a", "1") + entry("L", "long", type: "L") + entry("b", "2")
        var reader = TarReader()
        var offsets: [Int64] = []
        for start in stride(from: 0, to: archive.count, by: piece) {
            reader.feed(ByteBuffer(bytes: archive[start...].prefix(piece)))
            while let event = reader.next() {
                if case .file = event { offsets.append(reader.offset) }
            }
        }
        #expect(offsets == [512, 2560])
    }

    @Test func hostile() {
        var wrong = entry("a", "1")
        wrong[3] = 1
        #expect(transcript(wrong) == ["bad checksum"])
        #expect(transcript(Array(repeating: 65, count: 600)) == ["bad checksum"])
        #expect(transcript([]) == ["end"])
        #expect(transcript(Array(entry("a", "1").prefix(512))) == ["a 1", "unexpected end of data"])
        #expect(transcript(Array(entry("a", "1").prefix(511))) == ["unexpected end of data"])
        #expect(transcript(entry("x", record("path", "b"), type: "x")) == ["unexpected end of data"])
        #expect(
            transcript(entry("L", type: "L", size: "7777777777")) == ["a name or the attributes of a file are too long"]
        )
        for records in [
            "x", "5 a=b", "9 a=b\n", "6 aab\n", "2 a=b\n", "99999999999999999999 a=b\n", " a=b\n", "12 size=-1 \n",
        ] {
            #expect(transcript(entry("x", records, type: "x")) == ["invalid attributes"], "\(records)")
        }
        // Each adds a little, to one file or to all.
        let half = record("SCHILY.xattr.user.other", String(repeating: "x", count: TarReader.longestExtension / 2))
        for type: Character in ["x", "g"] {
            let twice = entry("x", half, type: type) + entry("x", half, type: type)
            #expect(transcript(twice) == ["a name or the attributes of a file are too long"])
        }
        let many = (0..<300).map { record("SCHILY.xattr.user.meta.\($0)", "") }.joined()
        #expect(transcript(entry("x", many, type: "x")) == ["invalid attributes"])
        let long = record("SCHILY.xattr.user.meta.a", String(repeating: "x", count: TarAttributes.maxExtendedBytes + 1))
        #expect(transcript(entry("x", long, type: "x")) == ["invalid attributes"])
        let largest = entry("x", record("size", String(Int64.max)), type: "x")
        #expect(transcript(largest + entry("d", type: "V")) == ["unexpected end of data"])
        #expect(transcript(largest + entry("d")).last == "unexpected end of data")
    }
}
