import Images
import NIOCore
import PlatformKit

/// Other web servers that aren't there: each address has these bytes, or a fault.
struct PagesInMemory: ImageDownloads {
    var pages: [String: Result<[UInt8], Fault>] = [:]

    func isAddress(_ text: String) -> Bool { text.hasPrefix("http") }

    func download<Result>(
        _ request: ImageDownload, _ take: (_ length: Int64?, _ next: @escaping () throws -> ByteBuffer?) throws -> Result
    ) throws -> Result {
        var rest: ArraySlice<UInt8>?
        return try take(nil) {
            let bytes = try rest ?? (pages[request.address] ?? .failure(Fault(400, "nobody answers"))).get()[...]
            rest = bytes.dropFirst(3)
            return bytes.isEmpty ? nil : ByteBuffer(bytes: bytes.prefix(3))
        }
    }
}
