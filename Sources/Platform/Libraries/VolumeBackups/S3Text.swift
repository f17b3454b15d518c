import Encoding
import Glibc
import XML

/// The dates, query values and documents of the S3 API.
enum S3Text {
    private static let maxElements = 100_000

    static func document(_ bytes: [UInt8]) -> XMLElement? { try? XMLElement(parsing: bytes, maxElements: maxElements) }

    static func escaped(_ bytes: some Sequence<UInt8>) -> String {
        bytes.map { byte in
            let isUnreserved = byte < 128 && isalnum(Int32(byte)) != 0 || "-._~".utf8.contains(byte)
            return isUnreserved
                ? String(UnicodeScalar(byte)) : "%" + String(decoding: ByteText.hex([byte]), as: UTF8.self).uppercased()
        }.joined()
    }

    /// A key in a listing with `encoding-type=url`.
    static func unescaped(_ text: [UInt8]) -> [UInt8] {
        var rest = text[...]
        var bytes: [UInt8] = []
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "%"), let code = UInt8(String(decoding: rest.prefix(2), as: UTF8.self), radix: 16) {
                bytes.append(code)
                rest = rest.dropFirst(2)
            } else {
                bytes.append(byte == UInt8(ascii: "+") ? UInt8(ascii: " ") : byte)
            }
        }
        return bytes
    }

    /// Such as `2030-01-31T14:05:00Z`.
    static func date(_ seconds: Int64) -> String {
        let date = CivilDate(epochSeconds: seconds)
        let parts = [date.month, date.day, date.hour, date.minute, date.second].map { $0 < 10 ? "0\($0)" : "\($0)" }
        return "\(date.year)-\(parts[0])-\(parts[1])T\(parts[2]):\(parts[3]):\(parts[4])Z"
    }

    /// Reads a date in UTC, without its fraction.
    static func seconds(_ date: String) -> Int64? {
        let parts = date.prefix(19).split { "-T:".contains($0) }.compactMap { Int($0) }
        guard parts.count == 6, parts[0] <= 9999 else { return nil }
        return CivilDate(
            year: parts[0], month: parts[1], day: parts[2], hour: parts[3], minute: parts[4], second: parts[5]
        )?.epochSeconds
    }
}

extension XMLElement {
    func string(_ name: StaticString) -> String? { value(of: name).map { String(decoding: $0, as: UTF8.self) } }
}
