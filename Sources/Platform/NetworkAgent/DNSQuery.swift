import Addressing

/// A DNS query with one question (RFC 1035, 4.1), and its response.
///
/// OVN could answer these itself. But in 23.03, a DNS record on a switch lets all UDP from port 53 pass its
/// security groups (CVE-2025-0650).
struct DNSQuery {
    /// In lower case, without the final dot.
    let name: String
    private let type: Int
    /// The header and the question.
    private let bytes: [UInt8]

    private static let (a, pointer, aaaa) = (1, 12, 28)
    private static let (headerLength, maxResponseLength) = (12, 512)
    private static let timeToLive: [UInt8] = [0, 0, 0, 30]

    /// `nil` for anything but a well-formed standard query.
    init?(_ packet: [UInt8]) {
        guard packet.count > Self.headerLength, packet[2] & 0xF8 == 0, packet[4...5] == [0, 1] else { return nil }
        var (labels, rest): ([String], _) = ([], packet[Self.headerLength...])
        while let length = rest.popFirst().map(Int.init), length > 0 {
            guard length < 64, length <= rest.count, labels.count < 64 else { return nil }
            labels.append(String(decoding: rest.prefix(length), as: UTF8.self).lowercased())
            rest = rest.dropFirst(length)
        }
        guard rest.count >= 4, rest.startIndex <= Self.headerLength + 255 else { return nil }
        name = labels.joined(separator: ".")
        type = rest.prefix(2).reduce(0) { $0 << 8 | Int($1) }
        bytes = Array(packet[..<(rest.startIndex + 4)])
    }

    /// `records` are the addresses of the name or, for a reverse name, the name of the address. Without any the query is
    /// refused, so that the guest asks its next server.
    func response(records: [String]) -> [UInt8] {
        var (answers, count): ([UInt8], UInt8) = ([], 0)
        for data in records.compactMap(encode)
        where bytes.count + answers.count + 12 + data.count <= Self.maxResponseLength {
            // The name is a pointer to the question's.
            answers += [0xC0, UInt8(Self.headerLength), 0, UInt8(type), 0, 1] + Self.timeToLive
            answers += [UInt8(data.count >> 8), UInt8(data.count & 255)] + data
            count += 1
        }
        let flags: [UInt8] = records.isEmpty ? [0x80 | bytes[2] & 1, 5] : [0x84 | bytes[2] & 1, 0x80]
        return Array(bytes[..<2]) + flags + [0, 1, 0, count, 0, 0, 0, 0] + bytes[Self.headerLength...] + answers
    }

    /// The data of a record, if it has the type that was asked for.
    private func encode(_ record: String) -> [UInt8]? {
        guard let address = IPAddress(record) else {
            guard type == Self.pointer else { return nil }
            return record.split(separator: ".").flatMap { [UInt8(clamping: $0.utf8.count)] + $0.utf8 } + [0]
        }
        return type == (address.version == 4 ? Self.a : Self.aaaa) ? address.bytes : nil
    }
}
