import NIOCore
import PlatformKit

/// Other web servers that aren't there: each address has these bytes, or a fault.
struct PagesInMemory: WebPages {
    var pages: [String: Result<[UInt8], Fault>] = [:]

    func isAddress(_ text: String) -> Bool { text.hasPrefix("http") }

    func read<Result>(
        _ address: String, token: String?, _ take: (_ next: @escaping () throws -> ByteBuffer?) throws -> Result
    ) throws -> Result {
        var rest: ArraySlice<UInt8>?
        return try take {
            let bytes = try rest ?? (pages[address] ?? .failure(Fault(400, "nobody answers"))).get()[...]
            rest = bytes.dropFirst(3)
            return bytes.isEmpty ? nil : ByteBuffer(bytes: bytes.prefix(3))
        }
    }
}
