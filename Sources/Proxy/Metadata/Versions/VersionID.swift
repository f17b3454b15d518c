import Access
package import StorageWire

/// What names one version of an object: the time at which it came into being.
///
/// As text `1402464677.04188`, and behind a `_` what tells versions of one tick apart: a timestamp with an offset in the notation of OpenStack Swift.
package struct VersionID: Hashable, Sendable {
    package let timestamp: Timestamp

    package init(_ timestamp: Timestamp) { self.timestamp = timestamp }

    /// `nil` for what is no timestamp.
    @_specialize(where Text == [UInt8])
    @_specialize(where Text == ArraySlice<UInt8>)
    package init?<Text: Collection<UInt8>>(parsing text: Text) {
        let time = text.prefix { $0 != UInt8(ascii: "_") }
        let whole = time.prefix { $0 != UInt8(ascii: ".") }
        guard let seconds = whole.decimal, seconds <= 9_999_999_999 else { return nil }
        var ticks = seconds * SwiftTimestamp.ticksPerSecond
        if whole.endIndex < time.endIndex {
            let fraction = time[whole.endIndex...].dropFirst()
            guard !fraction.isEmpty, fraction.allSatisfy(ASCII.isDigit) else { return nil }
            var unit = SwiftTimestamp.ticksPerSecond
            for digit in fraction.prefix(5) {
                unit /= 10
                ticks += UInt64(digit - UInt8(ascii: "0")) * unit
            }
        }
        var tieBreak: UInt64 = 0
        if time.endIndex < text.endIndex {
            let offset = text[time.endIndex...].dropFirst()
            guard !offset.isEmpty, offset.count <= 16 else { return nil }
            for digit in offset {
                guard let value = ASCII.hexValue(digit) else { return nil }
                tieBreak = tieBreak << 4 | UInt64(value)
            }
            guard tieBreak < 1 << Timestamp.tieBreakBits else { return nil }
        }
        timestamp = Timestamp(ticks: ticks, tieBreak: tieBreak)
    }

    package var text: [UInt8] {
        let ticks = SwiftTimestamp.header(timestamp.ticks)
        guard tieBreak != 0 else { return ticks }
        let digits = (UInt64.bitWidth - tieBreak.leadingZeroBitCount + 3) / 4
        return [UInt8](count: ticks.count + 1 + digits) { text in
            ticks.withUnsafeBytes { text.copyMemory(from: $0) }
            text[ticks.count] = UInt8(ascii: "_")
            for place in 0..<digits {
                let digit = UInt8(truncatingIfNeeded: tieBreak >> (4 * place)) & 15
                text[text.count - 1 - place] = digit < 10 ? UInt8(ascii: "0") + digit : UInt8(ascii: "a") + digit - 10
            }
        }
    }
}

/// The names under which versions are kept, beside the other objects of their container: no client can give a name with a zero byte, and all of them
/// come before those that clients give.
///
///     ␀ photos/cat.jpg ␀ 18446744073709551615 less the timestamp
///
/// So the versions of an object follow each other, the newest first, and objects come in the order of their names.
package enum VersionName {
    /// Below every other name, above those of all versions.
    package static let end: [UInt8] = [0, 255]
    private static let digits = 20

    package static func encode(_ object: [UInt8], _ id: VersionID) -> [UInt8] {
        let number = Array(String(UInt64.max - id.timestamp.rawValue).utf8)
        return prefix(of: object) + Array(repeating: UInt8(ascii: "0"), count: digits - number.count) + number
    }

    /// What the names of all versions of one object begin with.
    package static func prefix(of object: [UInt8]) -> [UInt8] { [0] + object + [0] }

    /// Whether a name is in the range of versions, without decoding it.
    static func isOne(_ name: [UInt8]) -> Bool { name.count > digits + 2 && name[0] == 0 && name[1] != 0 }

    /// `nil` for any other name.
    @_specialize(where Name == [UInt8])
    package static func decode<Name: Collection<UInt8>>(_ name: Name) -> (object: [UInt8], id: VersionID)? {
        split(Array(name)).map { (Array($0.object), $0.id) }
    }

    /// Like `decode`, without copying the object's name.
    static func split(_ name: [UInt8]) -> (object: ArraySlice<UInt8>, id: VersionID)? {
        guard name.count > digits + 2, name[0] == 0, name[name.count - digits - 1] == 0,
            let number = name.withUnsafeBytes({ $0.suffix(digits).decimal })
        else { return nil }
        return (name[1..<(name.count - digits - 1)], VersionID(Timestamp(rawValue: UInt64.max - number)))
    }
}

extension ListTable {
    /// The same without the versions of objects, which come before everything else.
    package var withoutVersions: ListTable {
        var list = self
        func raise(_ bound: inout [UInt8]) {
            if bound.lexicographicallyPrecedes(VersionName.end) { bound = VersionName.end }
        }
        if reverse { raise(&list.endMarker) } else { raise(&list.marker) }
        return list
    }
}

/// What becomes of an object that another one replaces, or that is deleted.
package enum Versioning: Equatable, Sendable {
    /// It is gone.
    case off
    /// It stays as a version (`X-Versions-Enabled`).
    case kept
    /// It is copied to another container (`X-Versions-Location`, `X-History-Location`).
    ///
    /// - Parameter restores: whether a deletion brings the one before back.
    case archived([UInt8], restores: Bool)

    /// Whether versions are in another container.
    package var isArchive: Bool {
        if case .archived = self { true } else { false }
    }

    package init(_ container: TableHead) {
        // A suspension can race with the request that enables object lock.
        if let enabled = container.value(of: "X-Versions-Enabled"),
            enabled.equals("True") || container.storedItem(S3Item.lock) != nil
        {
            self = .kept
        } else if let name = container.value(of: "X-Versions-Location") {
            self = .archived(PercentEncoding.decoded(name), restores: true)
        } else if let name = container.value(of: "X-History-Location") {
            self = .archived(PercentEncoding.decoded(name), restores: false)
        } else {
            self = .off
        }
    }
}

package enum VersionChoice: Equatable {
    /// `null`: what is there without being a version.
    case unversioned
    case version(VersionID)

    /// As clients write it.
    package var text: [UInt8] { if case .version(let id) = self { id.text } else { Array("null".utf8) } }
}
