/// What extended headers of POSIX's pax format say of a file.
///
/// Records of the form `30 mtime=1350244992.023960108\n`, where the number is the length of all.
struct TarAttributes: Equatable {
    private static let sparse = "GNU.sparse."
    private static let extendedPrefix = "SCHILY.xattr."
    /// More than any object may have, in number and in bytes of their values.
    private static let maxExtendedCount = 200
    static let maxExtendedBytes = 64 << 10

    var path: [UInt8]?
    var linkPath: [UInt8]?
    var size: Int64?
    /// The empty parts of the file are left out.
    var isSparse = false
    var extended: [TarReader.ExtendedAttribute] = []

    /// Takes what `records` say, over what was said before.
    mutating func read(_ records: [UInt8], naming: TarReader.AttributeNaming) throws(TarProblem) {
        var rest = records[...]
        while !rest.isEmpty {
            guard let blank = rest.firstIndex(of: UInt8(ascii: " ")), let length = Self.decimal(rest[..<blank]),
                length <= rest.count, length > blank - rest.startIndex + 1
            else { throw .attributes }
            let record = rest.prefix(Int(length))
            rest = rest.dropFirst(Int(length))
            let text = record[(blank + 1)...].dropLast()
            guard record.last == UInt8(ascii: "\n"), let sign = text.firstIndex(of: UInt8(ascii: "=")) else {
                throw .attributes
            }
            try set(String(decoding: text[..<sign], as: UTF8.self), Array(text[(sign + 1)...]), naming)
            guard extended.count <= Self.maxExtendedCount,
                extended.reduce(0, { $0 + $1.value.count }) <= Self.maxExtendedBytes
            else { throw .attributes }
        }
    }

    private mutating func set(_ name: String, _ value: [UInt8], _ naming: TarReader.AttributeNaming) throws(TarProblem)
    {
        if name == "path" {
            path = value
        } else if name == "linkpath" {
            linkPath = value
        } else if name == "size" {
            guard let size = Self.decimal(value[...]) else { throw .attributes }
            self.size = size
        } else if name.hasPrefix(Self.sparse) {
            isSparse = true
        } else if name.hasPrefix(Self.extendedPrefix), let name = naming(name.dropFirst(Self.extendedPrefix.count)) {
            if let index = extended.firstIndex(where: { $0.name == name }) {
                extended[index].value = value
            } else {
                extended.append(TarReader.ExtendedAttribute(name: name, value: value))
            }
        }
    }

    /// Digits without a sign.
    private static func decimal(_ digits: ArraySlice<UInt8>) -> Int64? {
        guard digits.allSatisfy({ UInt8(ascii: "0")...UInt8(ascii: "9") ~= $0 }) else { return nil }
        return Int64(String(decoding: digits, as: UTF8.self))
    }
}
