/// What extended headers of POSIX's pax format say of a file, as far as objects have it.
///
/// Records of the form `30 mtime=1350244992.023960108\n`, where the number is the length of all.
struct TarAttributes: Equatable {
    private static let sparse = "GNU.sparse."
    private static let type = "SCHILY.xattr.user.mime_type"
    private static let metadata = "SCHILY.xattr.user.meta."
    /// More than any object may have, in number and in bytes of their values.
    private static let mostHeaders = 200
    static let longestHeaders = 64 << 10

    var path: [UInt8]?
    var linkPath: [UInt8]?
    var size: Int64?
    /// The empty parts of the file are left out.
    var isSparse = false
    /// Extended attributes that become headers of the object.
    var headers: [MetadataItem] = []

    /// Takes what `records` say, over what was said before.
    mutating func read(_ records: [UInt8]) throws(TarProblem) {
        var rest = records[...]
        while !rest.isEmpty {
            guard let blank = rest.firstIndex(of: UInt8(ascii: " ")), let length = rest[..<blank].decimal,
                length <= rest.count, length > blank - rest.startIndex + 1
            else { throw .attributes }
            let record = rest.prefix(Int(length))
            rest = rest.dropFirst(Int(length))
            let text = record[(blank + 1)...].dropLast()
            guard record.last == UInt8(ascii: "\n"), let sign = text.firstIndex(of: UInt8(ascii: "=")) else {
                throw .attributes
            }
            try set(String(decoding: text[..<sign], as: UTF8.self), Array(text[(sign + 1)...]))
            guard headers.count <= Self.mostHeaders,
                headers.reduce(0, { $0 + $1.value.count }) <= Self.longestHeaders
            else { throw .attributes }
        }
    }

    private mutating func set(_ name: String, _ value: [UInt8]) throws(TarProblem) {
        if name == "path" {
            path = value
        } else if name == "linkpath" {
            linkPath = value
        } else if name == "size" {
            guard let size = value.decimal, size <= Int64.max else { throw .attributes }
            self.size = Int64(size)
        } else if name.hasPrefix(Self.sparse) {
            isSparse = true
        } else if name == Self.type {
            headers.set(MetadataItem(name: Array("Content-Type".utf8), value: value))
        } else if name.hasPrefix(Self.metadata) {
            let header = "X-Object-Meta-" + name.dropFirst(Self.metadata.count)
            headers.set(MetadataItem(name: MetadataName.canonical(Array(header.utf8)), value: value))
        }
    }
}
