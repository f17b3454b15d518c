import Glibc
import Tar
import Testing

/// Exchanges archives with GNU tar, bsdtar and Python.
@Suite struct TarProgramTests {
    private static let writers = ["ustar", "gnu", "pax"].flatMap { format in
        [
            "tar -cf - --format=\(format) top",
            "bsdtar -cf - --format=\(format == "gnu" ? "gnutar" : format) top",
            """
            python3 -c 'import sys, tarfile
            with tarfile.open(fileobj=sys.stdout.buffer, mode="w|", format=tarfile.\(format.uppercased())_FORMAT) as tar:
                tar.add("top")'
            """,
        ]
    }

    /// Runs a script in a temporary directory.
    private func output(of script: String) throws -> [UInt8] {
        let start = #"set -e; export LC_ALL=C.UTF-8; d=$(mktemp -d); trap 'rm -r "$d"' EXIT; cd "$d"; "#
        let pipe = try #require(popen(start + script, "re"))
        var bytes: [UInt8] = []
        while let byte = UInt8(exactly: fgetc(pipe)) { bytes.append(byte) }
        try #require(pclose(pipe) == 0)
        return bytes
    }

    @Test(arguments: writers)
    func readsTheirArchives(_ writer: String) throws {
        let folder = "top/" + String(repeating: "d", count: 90)
        let long = folder + "/" + String(repeating: "f", count: 90)
        let archive = try output(
            of: """
                mkdir -p \(folder); printf 1 > \(long); printf %513s '' > 'top/ü x'; touch top/empty
                ln -s empty top/link; \(writer)
                """)
        let expected: [String: [UInt8]] = [long: [49], "top/ü x": Array(repeating: 32, count: 513), "top/empty": []]
        #expect(try TarReader.files(in: archive) == expected)
    }

    @Test(arguments: ["tar --sparse --format=gnu", "tar --sparse --format=pax", "bsdtar"])
    func readsPastHolesAndHardLinks(_ writer: String) throws {
        let archive = try output(
            of: "truncate -s 1M holes; printf 1 > a; ln a b; printf 2 > c; \(writer) -cf - holes a b c")
        var files = try TarReader.files(in: archive)
        // A file system without holes makes it a plain file.
        files["holes"] = nil
        #expect(files == ["a": [49], "c": [50]])
    }

    @Test(arguments: ["tar --no-same-owner -xf", "bsdtar --no-same-owner -xf", "python3 -m tarfile -e"])
    func theyReadOurArchives(_ reader: String) throws {
        var archive = try #require(TarWriter.header(name: "a/b", size: 2, mode: 0o600, modified: 1_000_000))
        archive += "hi".utf8
        archive += TarWriter.padding(after: 2) + TarWriter.trailer
        let escaped = archive.map { "\\" + String($0, radix: 8) }.joined()
        let found = try output(of: "printf '\(escaped)' > x.tar; \(reader) x.tar; stat -c '%a %Y' a/b; cat a/b")
        #expect(String(decoding: found, as: UTF8.self) == "600 1000000\nhi")
        #expect(try TarReader.files(in: archive) == ["a/b": Array("hi".utf8)])
    }

    @Test func limitsOfAHeader() throws {
        let name = String(repeating: "n", count: TarWriter.maxNameLength)
        let block = try #require(TarWriter.header(name: name, size: TarWriter.maxFileSize, mode: 0, modified: 0))
        let header = try block.withUnsafeBytes { try TarHeader($0) }
        #expect(header.isUstar && header.kind == .file)
        #expect(header.name == Array(name.utf8))
        #expect(header.size == Int64(TarWriter.maxFileSize))
        #expect(TarWriter.header(name: name + "n", size: 0, mode: 0, modified: 0) == nil)
        #expect(TarWriter.header(name: name, size: 8 << 30, mode: 0, modified: 0) == nil)
    }
}
