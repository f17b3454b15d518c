import Access

/// A request in the one form that signature version 4 is made of.
struct CanonicalRequest {
    /// With path and query decoded once and encoded again, as the S3 API has it.
    let text: [UInt8]
    /// With path and query as they came, if that is something else. Some clients sign what they send.
    let received: [UInt8]?

    /// - Parameters:
    ///   - signedHeaders: names in lower case and in order.
    ///   - payload: the hash of the body, or what stands for it.
    init(
        _ request: SignableRequest, _ query: QueryFields, signedHeaders: [ArraySlice<UInt8>],
        payload: ArraySlice<UInt8>
    ) {
        var text = [UInt8]()
        text.reserveCapacity(request.bytes.count + 256)
        text.append(contentsOf: request.bytes[request.method])
        text.append(10)
        let start = text.count
        let isAsReceived = Self.append(request.bytes[request.path], query, isNormalized: true, to: &text)
        let end = text.count
        text.append(10)
        for name in signedHeaders {
            Self.append(name, of: request, to: &text)
        }
        text.append(10)
        for (index, name) in signedHeaders.enumerated() {
            if index > 0 { text.append(UInt8(ascii: ";")) }
            text.append(contentsOf: name)
        }
        text.append(10)
        text.append(contentsOf: payload)
        self.text = text
        if isAsReceived {
            received = nil
        } else {
            var received = Array(text[..<start])
            _ = Self.append(request.bytes[request.path], query, isNormalized: false, to: &received)
            self.received = received + text[end...]
        }
    }

    /// Appends the line of the path and that of the query. False if any of it is other than it came.
    static func append(
        _ path: ArraySlice<UInt8>, _ query: QueryFields, isNormalized: Bool, to text: inout [UInt8]
    ) -> Bool {
        guard isNormalized else {
            text.append(contentsOf: path)
            text.append(10)
            append(query.fields.map { ($0.name, $0.value ?? []) }, sortsEvents: false, to: &text)
            return true
        }
        let start = text.count
        PercentEncoding.append(normalized: path, isPath: true, to: &text)
        var isAsReceived = text[start...] == path
        text.append(10)
        guard !query.fields.isEmpty else { return isAsReceived }
        let pieces = query.fields.map { field in
            let value = field.value ?? []
            let piece = (name: PercentEncoding.normalized(field.name), value: PercentEncoding.normalized(value))
            isAsReceived = isAsReceived && piece.name == field.name && piece.value == value
            return piece
        }
        append(pieces, sortsEvents: true, to: &text)
        return isAsReceived && pieces.count(where: { $0.name.elementsEqual("events") }) < 2
    }

    /// Appends all parameters but the signature, in the order of names and values.
    ///
    /// - Parameter sortsEvents: MinIO's clients sign the values of `events` in the order in which they send them.
    private static func append(
        _ parameters: [(name: ArraySlice<UInt8>, value: ArraySlice<UInt8>)], sortsEvents: Bool, to text: inout [UInt8]
    ) {
        let inOrder = parameters.sorted {
            guard $0.name == $1.name else { return $0.name.lexicographicallyPrecedes($1.name) }
            return (sortsEvents || !$0.name.elementsEqual("events")) && $0.value.lexicographicallyPrecedes($1.value)
        }
        var isFirst = true
        for parameter in inOrder where !parameter.name.elementsEqual("X-Amz-Signature") {
            if !isFirst { text.append(UInt8(ascii: "&")) }
            isFirst = false
            text.append(contentsOf: parameter.name)
            text.append(UInt8(ascii: "="))
            text.append(contentsOf: parameter.value)
        }
    }

    /// Appends `name:value,value` with runs of blanks as one.
    private static func append(_ name: ArraySlice<UInt8>, of request: SignableRequest, to text: inout [UInt8]) {
        text.append(contentsOf: name)
        text.append(UInt8(ascii: ":"))
        var isFirst = true
        for field in request.fields where request.isNamed(field, name) {
            if !isFirst { text.append(UInt8(ascii: ",")) }
            isFirst = false
            let start = text.count
            text.append(contentsOf: request.bytes[field.value])
            text.removeLast(text.withUnsafeMutableBytes { Self.joinBlanks(in: $0, from: start) })
        }
        text.append(10)
    }

    /// Makes one blank of each run of blanks. Returns how many bytes at the end are of no more use.
    private static func joinBlanks(in text: UnsafeMutableRawBufferPointer, from start: Int) -> Int {
        var end = start
        var wasBlank = false
        for index in start..<text.count {
            let isBlank = text[index] == 32 || text[index] == 9
            if isBlank && wasBlank { continue }
            text[end] = isBlank ? 32 : text[index]
            end += 1
            wasBlank = isBlank
        }
        return text.count - end
    }
}
