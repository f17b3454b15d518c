internal import Access
import Proxy
internal import Ring

/// The manifest of a static large object as a client sends it (`multipart-manifest=put`): what its segments are to be.
///
///     [{"path": "/c/1", "etag": "…", "size_bytes": 5, "range": "0-3"}, {"data": "QUI="}]
struct ManifestRequest: Equatable {
    struct ObjectPart: Equatable {
        /// As the client wrote it, for answers.
        var path: [UInt8]
        var container: [UInt8]
        var object: [UInt8]
        /// What it has to have, if the client says so.
        var etag: [UInt8]?
        var size: Int64?
        /// `0-3`, `5-` or `-7`.
        var range: [UInt8]?

        /// What is wanted of an object of this size; `nil` when it does not have that.
        func resolved(size: Int64) -> Range<Int64>? {
            guard let range else { return 0..<size }
            switch RangeHeader.resolve(Array("bytes=".utf8) + range, size: UInt64(clamping: size)) {
            case .whole: return 0..<size
            case .single(let range): return Int64(range.lowerBound)..<Int64(range.upperBound)
            case .multiple, .unsatisfiable: return nil
            }
        }
    }

    enum Part: Equatable {
        case bytes([UInt8])
        case object(ObjectPart)
    }

    private(set) var parts: [Part] = []

    /// Sentences of one answer, at most.
    private static let mostErrors = 1000

    /// - Parameters:
    ///   - own: the name that the manifest is to have.
    ///   - maximumSegments: parts that are objects. With inline data there may be twice as many: one behind each.
    /// - Throws: 400 with a line for each part that is wrong, in OpenStack Swift's words; 413 for too many.
    init(parsing body: [UInt8], own: ObjectName, maximumSegments: Int) throws(OperationError) {
        guard var elements = JSONElements(of: body) else {
            let isJSON = (try? JSONValue(parsing: body)) != nil
            throw OperationError(.invalid, isJSON ? "Manifest must be a list.\n" : "Manifest must be valid JSON.\n")
        }
        var errors: [String] = []
        var objects = 0
        do {
            while let element = try elements.next(), errors.count < Self.mostErrors {
                switch Self.part(element, own: own) {
                case .failure(let problem): errors.append("Index \(parts.count + errors.count): \(problem.sentence)")
                case .success(let part):
                    if case .object = part { objects += 1 }
                    parts.append(part)
                }
                guard objects <= maximumSegments else {
                    throw OperationError(.tooLarge, "Number of object-backed segments must be <= \(maximumSegments)")
                }
                guard parts.count <= 2 * maximumSegments else {
                    throw OperationError(.tooLarge, "Number of segments must be <= \(2 * maximumSegments)")
                }
            }
        } catch let error as OperationError {
            throw error
        } catch {
            throw OperationError(.invalid, "Manifest must be valid JSON.\n")
        }
        // Only the last one may be empty.
        for (index, part) in parts.dropLast().enumerated() {
            if case .object(let object) = part, object.size == 0 {
                errors.append("Index \(index): too small; each segment must be at least 1 byte.")
            }
        }
        if objects == 0, errors.isEmpty {
            errors.append("Inline data segments require at least one object-backed segment.")
        }
        guard errors.isEmpty else { throw OperationError(.invalid, errors.map { $0 + "\n" }.joined()) }
    }

    /// The parts of a manifest that is there, to be looked for in another account.
    init?(stored manifest: [UInt8]) {
        let segments = StaticSegments(manifest)
        while true {
            switch segments.next() {
            case .end: return
            case .wait, .failed: return nil
            case .segment(let segment):
                switch segment.content {
                case .bytes(let bytes): parts.append(.bytes(bytes))
                case .object(let object):
                    let isWhole = object.range == 0..<object.size
                    let range = "\(object.range.lowerBound)-\(object.range.upperBound - 1)"
                    parts.append(
                        .object(
                            ObjectPart(
                                path: object.path, container: object.container, object: object.object,
                                etag: object.etag, size: object.size, range: isWhole ? nil : Array(range.utf8))))
                }
            }
        }
    }

    // MARK: One part

    private struct Problem: Error {
        var sentence: String

        init(_ sentence: String) { self.sentence = sentence }
    }

    private static func part(_ element: JSONValue, own: ObjectName) -> Result<Part, Problem> {
        guard case .object(let members) = element else { return .failure(Problem("not a JSON object")) }
        let isData = element["data"] != nil
        guard isData || element["path"] != nil else {
            return .failure(Problem("expected keys to include one of data or path"))
        }
        let known = isData ? ["data"] : ["path", "etag", "size_bytes", "range"]
        let foreign = Set(members.map(\.name)).subtracting(known).sorted()
        guard foreign.isEmpty else {
            return .failure(Problem("extraneous keys " + foreign.map { "\"\($0)\"" }.joined(separator: ", ")))
        }
        if let name = known.first(where: { name in members.count { $0.name == name } > 1 }) {
            return .failure(Problem("repeated key \"\(name)\""))
        }
        return isData ? data(element) : object(element, own: own)
    }

    private static func data(_ element: JSONValue) -> Result<Part, Problem> {
        guard let text = element["data"]?.string, let bytes = ByteText.bytes(base64: Array(text.utf8)) else {
            return .failure(Problem("data must be valid base64"))
        }
        guard !bytes.isEmpty else { return .failure(Problem("too small; each segment must be at least 1 byte.")) }
        return .success(.bytes(bytes))
    }

    private static func object(_ element: JSONValue, own: ObjectName) -> Result<Part, Problem> {
        guard let path = element["path"]?.string.map({ Array($0.utf8) }) else {
            return .failure(Problem("\"path\" must be a string"))
        }
        let etag = element["etag"] ?? .null
        guard etag == .null || etag.string != nil else {
            return .failure(Problem("\"etag\" must be a string or null (if provided)"))
        }
        guard let (container, object) = StaticManifest.split(path: path), !path.contains(0) else {
            return .failure(
                Problem("path does not refer to an object. Path must be of the form /container/object."))
        }
        var part = ObjectPart(path: path, container: container, object: object)
        part.etag = etag.string.map { Preconditions.unquoted(Array($0.utf8)) }
        if let size = element["size_bytes"], size != .null {
            guard let number = size.integer ?? size.string.flatMap({ Int($0) }), number >= 0 else {
                return .failure(Problem("invalid size_bytes"))
            }
            part.size = Int64(number)
        }
        guard container != own.container || object != own.object else {
            return .failure(Problem("manifest must not include itself as a segment"))
        }
        if let problem = setRange(of: &part, element["range"] ?? .null) { return .failure(problem) }
        return .success(.object(part))
    }

    private static func setRange(of part: inout ObjectPart, _ range: JSONValue) -> Problem? {
        if range == .null || range.string == "" { return nil }
        guard let text = range.string.map({ Array($0.utf8) }) else { return Problem("invalid range") }
        let header = Array("bytes=".utf8) + text
        // No object is that large, so that only what makes no sense is left out.
        switch RangeHeader.resolve(header, size: UInt64(Int64.max)) {
        case .whole: return Problem("invalid range")
        case .multiple: return Problem("multiple ranges (only one allowed)")
        case .single, .unsatisfiable: break
        }
        part.range = text
        if let size = part.size, part.resolved(size: size) == nil { return Problem("unsatisfiable range") }
        return nil
    }
}
