internal import CDigest
import Synchronization

/// MD5 (RFC 1321) of each of a series of bodies, and of all of them in a row, in little more than the time of one of the two.
///
/// Each step of MD5 waits for the one before, so that a core has room for those of a second message.
package final class SeriesMD5: Sendable {
    private struct Both {
        var body = md5_begin()
        var whole = md5_begin()
    }

    private let states = Mutex(Both())

    /// Before the first body.
    package init() {}

    /// The next bytes of the body under way.
    package func update(_ bytes: UnsafeRawBufferPointer) {
        states.withLock { md5_add_to_both(&$0.body, &$0.whole, bytes.baseAddress, bytes.count) }
    }

    /// The 16 bytes of the body under way. What comes next is another one.
    package func finish() -> [UInt8] {
        states.withLock { states in
            defer { states.body = md5_begin() }
            return Self.digest(of: states.body)
        }
    }

    /// The 16 bytes of all that has come.
    package var whole: [UInt8] { states.withLock { Self.digest(of: $0.whole) } }

    private static func digest(of state: MD5State) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: 16)
        md5_end(state, &digest)
        return digest
    }
}
