/// A Reed-Solomon code: a body is stored as `data + parity` fragments, of which any `data` restore it.
package struct ErasureScheme: Equatable, Sendable, CustomStringConvertible {
    package let data: Int
    package let parity: Int

    package static let maximumFragments = 64

    /// Returns `nil` unless both numbers are positive and their sum is at most `maximumFragments`.
    package init?(data: Int, parity: Int) {
        let allowed = 1..<Self.maximumFragments
        guard allowed.contains(data), allowed.contains(parity), data + parity <= Self.maximumFragments else {
            return nil
        }
        self.data = data
        self.parity = parity
    }

    /// Reads the form `4+2`.
    package init?(_ text: String) {
        let parts = text.utf8.split(separator: UInt8(ascii: "+"), omittingEmptySubsequences: false)
        guard parts.count == 2, let data = Int(Substring(parts[0])), let parity = Int(Substring(parts[1])) else {
            return nil
        }
        self.init(data: data, parity: parity)
    }

    package var description: String { "\(data)+\(parity)" }

    package var fragments: Int { data + parity }

    /// Fragments that must be durable before a write is acknowledged.
    package var writeQuorum: Int { data + 1 }

    /// Replicas of metadata and small objects: enough for a majority after `parity` failures, if the code is that wide.
    /// It is odd, because a further replica would raise the majority and tolerate no more failures.
    package var replicas: Int { max(2, min(fragments - (fragments + 1) % 2, 2 * parity + 1)) }
}
