internal import NIOCore

/// A part of a multipart upload that an endpoint has accepted.
package struct StoredPart: Equatable, Sendable {
    package let etag: String
    /// CRC32C in base64, if the endpoint keeps it.
    package let crc: String?

    package init(etag: String, crc: String? = nil) {
        self.etag = etag
        self.crc = crc
    }

    /// Reads a `CopyPartResult`, or a row of `ListParts`. `nil` if it has no ETag.
    package init?(_ element: XMLElement) {
        guard let etag = element.string("ETag") else { return nil }
        self.init(etag: etag, crc: element.string("ChecksumCRC32C"))
    }

    /// The body of `CompleteMultipartUpload`. The parts are numbered from 1.
    package static func completion(of parts: [StoredPart]) -> [UInt8] {
        var xml = XMLWriter("CompleteMultipartUpload")
        for (index, part) in parts.enumerated() {
            xml.add("Part") { element in
                element.add("PartNumber", index + 1)
                element.add("ETag", Array(part.etag.utf8))
                if let crc = part.crc { element.add("ChecksumCRC32C", Array(crc.utf8)) }
            }
        }
        return Array(xml.finish().readableBytesView)
    }
}

/// An endpoint's response to `ListParts`. Rows that cannot be used are left out, so their parts are sent again.
package struct StoredPartsPage: Sendable {
    package private(set) var rows: [(number: Int, size: Int?, part: StoredPart)] = []
    /// The `part-number-marker` of the next page; `nil` on the last, and on one that does not advance.
    package private(set) var nextMarker: Int?

    private static let partNumbers = 1...10_000

    /// - Parameter marker: the one that requested this page, or 0.
    package init(_ document: XMLElement, after marker: Int) {
        for row in document.all("Part") {
            guard let number = row.string("PartNumber").flatMap({ Int($0) }), Self.partNumbers.contains(number),
                let part = StoredPart(row)
            else { continue }
            rows.append((number, row.string("Size").flatMap { Int($0) }, part))
        }
        if document.string("IsTruncated") == "true", let last = rows.map(\.number).max(), last > marker {
            nextMarker = last
        }
    }
}
