import Access
import Addressing
import DiskImages
import Encoding
import JSON
import NIOCore

@testable import NetworkAgent
@testable import Tar

func json(_ input: [UInt8]) {
    let value = try? JSONValue(parsing: input)
    if let value { check((try? JSONValue(parsing: value.encoded))?.encoded == value.encoded, "JSON round-trips") }
    if var reader = JSONElements(of: input) {
        let elements: [JSONValue]? = try? {
            var elements: [JSONValue] = []
            while let element = try reader.next() { elements.append(element) }
            return elements
        }()
        check(elements == value?.array, "an array is the same when it is read element by element")
    }
    if let document = try? JSONDocument.parse(input) {
        let compacted = JSONDocument.compacted(SavedText.utf8(input))
        check((try? JSONDocument.parse(compacted)) == document, "compacting changes no value")
    }
}

/// An archive. A block whose checksum field ends with a space gets the right checksum.
func tar(_ input: [UInt8]) {
    var archive = input
    for start in stride(from: 0, through: archive.count - 512, by: 512) where archive[start + 155] == 32 {
        let sum = archive[start..<start + 512].withUnsafeBytes(TarHeader.checksum)
        archive.replaceSubrange(start + 148..<start + 155, with: String(sum | 1 << 18, radix: 8).utf8.dropFirst() + [0])
    }
    _ = readWholeAndSplit(archive) { pieces in
        var reader = TarReader(maxHeaders: 6, maxExtensionBytes: 1000) { Array($0.utf8) }
        var (events, content, missing): ([TarReader.Event], [UInt8], Int64) = ([], [], 0)
        for piece in pieces + [nil] {
            if let piece { reader.feed(piece) } else { reader.finish() }
            while let event = reader.next() {
                switch event {
                case .file(let file): (content, missing) = ([], file.size)
                case .bytes(let bytes):
                    content += bytes.array
                    continue
                case .fileEnd:
                    check(content.count == missing, "a file has its stated size")
                    events.append(.bytes(ByteBuffer(bytes: content)))
                case .end, .failure: break
                }
                events.append(event)
            }
        }
        check(reader.headerCount <= 6, "the number of headers is limited")
        return events
    }
}

func addresses(_ input: [UInt8]) {
    let text = input.text
    if let address = IPAddress(text) { check(IPAddress(address.description) == address, "an address round-trips") }
    if let address = MACAddress(text) { check(MACAddress(address.description) == address, "a MAC round-trips") }
    if let prefix = IPPrefix(text) {
        check(IPPrefix(prefix.description) == prefix, "a prefix round-trips")
        check(prefix.contains(prefix.address(prefix.hosts.upperBound)), "a prefix contains its hosts")
    }
    if let range = AddressRange(text) {
        check(IPPrefix(text) != nil, "both parsers of ranges agree")
        check(range.contains(input.cut(at: UInt8(ascii: "/")).0.text), "a range contains its address")
    }
}

func dns(_ input: [UInt8]) {
    _ = DNSQuery.isFailure(input)
    guard let query = DNSQuery(input) else { return }
    let records = ["10.0.0.1", "fd00::1", "server.internal", query.name]
    for response in [query.response(.noSuchName), query.response(records: records)] {
        check(response.count <= 512 && query.isAnswered(by: response), "a response fits, and has the query's id")
        var echo = response
        echo[2] = 0
        check(DNSQuery(echo)?.name == query.name, "a response repeats the question")
    }
}

/// An image in which `ZERO` and two bytes stand for that many times 64 zeros, so that a VHDX is short.
func diskImage(_ input: [UInt8]) {
    var (image, rest) = ([UInt8](), input[...])
    while image.count < 4 << 20, let mark = rest.range(of: "ZERO") {
        let count = rest[mark.upperBound...].prefix(2).reduce(0) { $0 << 8 | Int($1) }
        image += rest[..<mark.lowerBound]
        image += [UInt8](repeating: 0, count: 64 * count)
        rest = rest[mark.upperBound...].dropFirst(2)
    }
    image += rest
    _ = readWholeAndSplit(image) { pieces in
        var inspection = FormatInspection()
        for piece in pieces { inspection.add(piece.array) }
        check(inspection.virtualSize ?? 0 >= 0, "a size is not negative")
        let refusals = ["raw", "vmdk", inspection.format ?? "vhd"].flatMap { format in
            ["bare", "ova"].map { inspection.refusal(of: format, in: $0) }
        }
        if image.starts(with: [0x51, 0x46, 0x49, 0xFB]), image.count >= 16, image[8..<16].contains(where: { $0 != 0 }) {
            check(!refusals.contains(nil), "a qcow2 image with a backing file is refused")
        }
        return refusals + [inspection.format, inspection.virtualSize?.description]
    }
}
