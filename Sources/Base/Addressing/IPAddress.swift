import Glibc

/// An IPv4 or IPv6 address. Its text is canonical, so it is safe in commands and match expressions.
package struct IPAddress: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// 4 or 6.
    package let version: Int
    package let value: UInt128

    package init(version: Int, value: UInt128) {
        self.version = version
        self.value = value
    }

    /// `nil` unless the text is exactly one address, without a zone or leading zeros.
    package init?(_ text: some StringProtocol) {
        let isV6 = text.contains(":")
        var bytes = [UInt8](repeating: 0, count: isV6 ? 16 : 4)
        guard !text.utf8.contains(0), inet_pton(isV6 ? AF_INET6 : AF_INET, String(text), &bytes) == 1 else {
            return nil
        }
        self.init(version: isV6 ? 6 : 4, value: bytes.reduce(0) { $0 << 8 | UInt128($1) })
    }

    package var bitCount: Int { version == 6 ? 128 : 32 }

    /// In network order.
    package var bytes: [UInt8] {
        (0..<bitCount / 8).reversed().map { UInt8(truncatingIfNeeded: value >> UInt128($0 * 8)) }
    }

    package var description: String {
        var text = [CChar](repeating: 0, count: 46)
        inet_ntop(version == 6 ? AF_INET6 : AF_INET, bytes, &text, socklen_t(text.count))
        return String(decoding: text.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    /// With a port, as in URLs: `[fd00::1]:80`.
    package func with(port: Int) -> String { version == 6 ? "[\(self)]:\(port)" : "\(self):\(port)" }

    package static func < (left: IPAddress, right: IPAddress) -> Bool {
        (left.version, left.value) < (right.version, right.value)
    }
}

/// A range of addresses in CIDR notation.
package struct IPPrefix: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let first: IPAddress
    package let length: Int

    /// The prefix that contains `address`. A length beyond the address's counts as all of it.
    package init(_ address: IPAddress, length: Int) {
        self.length = min(max(0, length), address.bitCount)
        let hostBits = UInt128.max >> UInt128(128 - address.bitCount + self.length)
        first = IPAddress(version: address.version, value: address.value & ~hostBits)
    }

    /// Clears the host bits. A bare address is a prefix of its full length.
    package init?(_ text: some StringProtocol) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count <= 2, let address = parts.first.flatMap({ IPAddress($0) }) else { return nil }
        guard parts.count == 2 else {
            self.init(address, length: address.bitCount)
            return
        }
        guard parts[1].utf8.allSatisfy({ $0 &- 48 < 10 }), let length = Int(parts[1]), length <= address.bitCount
        else { return nil }
        self.init(address, length: length)
    }

    package var version: Int { first.version }
    package var last: IPAddress {
        IPAddress(version: version, value: first.value | UInt128.max >> UInt128(128 - first.bitCount + length))
    }
    package var description: String { "\(first)/\(length)" }

    /// The addresses that hosts can have: all but the network address and, in IPv4, the broadcast address.
    package var hosts: ClosedRange<UInt128> {
        guard length < first.bitCount - 1 else { return first.value...last.value }
        return first.value + 1...last.value - (version == 4 ? 1 : 0)
    }

    package func address(_ value: UInt128) -> IPAddress { IPAddress(version: version, value: value) }
    package func contains(_ address: IPAddress) -> Bool { first <= address && address <= last }
    package func contains(_ other: IPPrefix) -> Bool { contains(other.first) && contains(other.last) }
    package func overlaps(_ other: IPPrefix) -> Bool { contains(other.first) || other.contains(first) }

    package static func < (left: IPPrefix, right: IPPrefix) -> Bool {
        left.first == right.first ? left.length < right.length : left.first < right.first
    }

    /// The fewest prefixes that cover the same addresses, in order.
    package static func merged(_ prefixes: [IPPrefix]) -> [IPPrefix] {
        var result: [IPPrefix] = []
        for var prefix in prefixes.sorted() where !(result.last?.contains(prefix) ?? false) {
            while let last = result.last, last.length == prefix.length, last.length > 0,
                IPPrefix(last.first, length: last.length - 1).contains(prefix)
            {
                prefix = IPPrefix(result.removeLast().first, length: last.length - 1)
            }
            result.append(prefix)
        }
        return result
    }

    /// The first prefix of this length within this one that overlaps none of `used`.
    package func firstFree(length: Int, used: [IPPrefix]) -> IPPrefix? {
        guard length >= self.length else { return nil }
        var candidate = IPPrefix(first, length: length)
        for other in used.sorted() where other.overlaps(candidate) {
            let end = max(other.last, candidate.last)
            guard end < last else { return nil }
            candidate = IPPrefix(address(end.value + 1), length: length)
        }
        return candidate
    }
}

/// An Ethernet address.
package struct MACAddress: Hashable, Sendable, CustomStringConvertible {
    package let bytes: [UInt8]

    /// Twelve hexadecimal digits in one, two, three or six groups, such as `fa16.3eaa.bb02` or `FA-16-3E-AA-BB-02`.
    /// Six groups may lack their leading zeros.
    package init?(_ text: String) {
        let separator = text.first { ":-.".contains($0) } ?? ":"
        let groups = text.split(separator: separator, omittingEmptySubsequences: false)
        guard [1, 2, 3, 6].contains(groups.count) else { return nil }
        let width = 12 / groups.count
        var value: UInt64 = 0
        for group in groups {
            guard group.count == width || group.count == 1 && width == 2, group.allSatisfy(\.isHexDigit),
                let digits = UInt64(group, radix: 16)
            else { return nil }
            value = value << UInt64(4 * width) | digits
        }
        bytes = (0..<6).reversed().map { UInt8(truncatingIfNeeded: value >> UInt64(8 * $0)) }
    }

    /// Takes the first six bytes, and zeros for missing ones.
    package init(bytes: [UInt8]) { self.bytes = Array((bytes + [0, 0, 0, 0, 0, 0]).prefix(6)) }

    package var isUnicast: Bool { bytes[0] & 1 == 0 && bytes.contains { $0 != 0 } }
    package var description: String {
        bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined(separator: ":")
    }

    /// The address that SLAAC gives this interface in a /64 (RFC 4291, appendix A).
    package func eui64(in prefix: IPPrefix) -> IPAddress {
        let identifier = [bytes[0] ^ 2, bytes[1], bytes[2], 0xFF, 0xFE, bytes[3], bytes[4], bytes[5]]
        return prefix.address(prefix.first.value | identifier.reduce(0) { $0 << 8 | UInt128($1) })
    }
}
