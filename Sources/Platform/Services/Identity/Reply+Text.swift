import NIOCore
import PlatformKit

extension Reply {
    /// An answer that is no JSON.
    static func text(
        _ status: UInt16, _ text: String, type: String, headers: [(name: String, value: String)] = []
    ) -> Reply {
        var reply = Reply(status, headers: [("Content-Type", type)] + headers)
        reply.stream = .init(length: Int64(text.utf8.count)) { write in try write(ByteBuffer(string: text)) }
        return reply
    }
}
