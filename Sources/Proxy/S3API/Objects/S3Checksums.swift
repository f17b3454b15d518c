import Access
import HTTPServer
import Proxy
import S3Protocol
import StorageWire

extension ObjectChecksum {
    /// Whether elements such as `ChecksumCRC32` say the same, those of other kinds left out.
    func agrees(with elements: [XMLElement]) -> Bool {
        let name = Array("Checksum\(algorithm.rawValue)".utf8)
        return elements.allSatisfy { $0.name != name || $0.trimmedText.isEmpty || $0.trimmedText == text }
    }

    func add(to headers: inout ResponseHeaders) {
        headers.append(algorithm.header, bytes: text)
        headers.append("x-amz-checksum-type", kind.type)
    }
}

extension ChecksumKind {
    /// - Throws: `InvalidRequest` for what there is not.
    init?(_ head: some HeaderFields) throws(S3Error) {
        guard let name = head.value(of: "x-amz-checksum-algorithm"), !name.isEmpty else { return nil }
        guard let algorithm = ChecksumAlgorithm(name: name[...]) else {
            throw S3Error(.invalidRequest, "Checksum algorithm provided is unsupported.")
        }
        let type = head.value(of: "x-amz-checksum-type") ?? []
        let isFullObject = type.isEmpty ? Self.isFullObject(algorithm) : type.equals("FULL_OBJECT")
        let isPossible =
            switch algorithm {
            case .crc64nvme: isFullObject
            case .sha1, .sha256, .sha512, .md5: !isFullObject
            case .crc32, .crc32c: true
            }
        guard isPossible, type.isEmpty || isFullObject || type.equals("COMPOSITE") else {
            throw S3Error(.invalidRequest, "The checksum type can't be used with the \(algorithm.rawValue) algorithm.")
        }
        self.init(algorithm, isFullObject: isFullObject)
    }
}

extension XMLWriter {
    mutating func add(_ checksum: ObjectChecksum) { add("Checksum\(checksum.algorithm.rawValue)", checksum.text) }

    mutating func add(_ kind: ChecksumKind) {
        add("ChecksumAlgorithm", kind.algorithm.rawValue.utf8)
        add("ChecksumType", kind.type)
    }
}
