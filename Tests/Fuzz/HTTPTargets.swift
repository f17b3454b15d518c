import Access
import HTTPServer
import NIOCore
import S3Protocol

@testable import HTTPClient
@testable import Proxy

/// Requests on one connection, with limits that a short input can reach.
func httpRequest(_ input: [UInt8]) {
    var limits = HTTPLimits()
    (limits.requestLine, limits.headerCount, limits.headerBytes) = (200, 12, 600)
    (limits.chunkLine, limits.chunkExtensionBytes, limits.trailerBytes) = (40, 60, 100)
    _ = readWholeAndSplit(input) { pieces in
        var parser = HTTPRequestParser(limits: limits)
        var (transcript, bodyBytes): ([UInt8], Int64) = ([], 0)
        var length: Int64?
        for piece in pieces {
            parser.feed(piece)
            while let event = parser.next() {
                switch event {
                case .head(let head):
                    check(head.fieldCount <= limits.headerCount, "the number of headers is limited")
                    check(head.target.count <= limits.requestLine, "the request line is limited")
                    check(!head.isChunked || head.contentLength == nil, "a body has one length")
                    head.forEachField { name, value in
                        check(!value.contains { $0 == 0 || $0 == 10 || $0 == 13 }, "a value has no line end")
                        transcript += Array(name) + [0] + Array(value) + [0]
                    }
                    transcript += Array(head.pathAndQuery) + (head.host ?? [])
                    (length, bodyBytes) = (head.isChunked ? nil : head.contentLength ?? 0, 0)
                case .body(let bytes):
                    transcript += bytes.array
                    bodyBytes += Int64(bytes.readableBytes)
                case .end:
                    check(length ?? bodyBytes == bodyBytes, "a body has its stated length")
                    transcript += [UInt8]("end")
                    parser.startNextRequest()
                case .failure(let error): transcript += [UInt8](error.reason.description)
                }
            }
            check(parser.bufferedBytes <= limits.requestLine + limits.headerBytes + 100, "the buffer is limited")
        }
        return transcript
    }
}

/// The head of a response, in the lines that libcurl delivers, and its redirect.
func httpResponse(_ input: [UInt8]) throws {
    var parser = ResponseHeadParser()
    for line in input.split(separator: 10) { try parser.receive(Array(line) + [10]) }
    guard let head = parser.head else { return }
    check(head.status >= 200, "an interim response is skipped")
    guard let location = head.bytes(of: "location"), let url = HTTPURL("http://example.test/a/b?c")?.resolving(location)
    else { return }
    check(HTTPURL(url.absoluteString) == url, "a redirect's URL can be parsed again")
}

/// The value of a header, or a query, as each of the parsers of such values reads it.
func httpFields(_ input: [UInt8]) throws {
    for size: UInt64 in [0, 1000, .max >> 1] {
        let ranges: [Range<UInt64>] =
            switch RangeHeader.resolve(input, size: size) {
            case .single(let range): [range]
            case .multiple(let ranges): ranges
            case .whole, .unsatisfiable: []
            }
        check(ranges.count <= 50 && ranges.allSatisfy { !$0.isEmpty && $0.upperBound <= size }, "ranges lie inside")
    }
    check(PercentEncoding.decoded(PercentEncoding.encoded(input)) == input, "percent-encoding loses nothing")
    _ = try? QueryParameters(parsing: input)
    _ = (InternetDate.seconds(input), S3Date.seconds(input), input.signedDecimal, EncodedWords.decoded(input))
    checkRoundTrip(input) { try TagSet(query: $0).query }
    checkRoundTrip(input) { try AccountACL(parsing: $0).text }
    checkRoundTrip(input) { try ContainerACL(parsing: $0, for: .read).text }
    var parser = HTTPRequestParser()
    parser.feed(
        ByteBuffer(bytes: [UInt8]("GET / HTTP/1.1\r\nHost: h\r\nX-Forwarded-For: ") + input + [13, 10, 13, 10]))
    guard case .head(let head) = parser.next() else { return }
    _ = ForwardedFor.client(of: head, peer: try SocketAddress(ipAddress: "192.0.2.1", port: 0)) { _ in true }
}

/// A multipart form, whose first line gives the boundary, and its fields as those of S3's POST. Swift's formpost has
/// the same parser.
func form(_ input: [UInt8]) throws {
    struct Part: Equatable {
        var disposition: [UInt8]
        var content: [UInt8] = []
    }
    guard let start = MultipartParser(boundary: Array(input.cut(at: 13).0.dropFirst(2))) else { return }
    let parts = readWholeAndSplit(input) { pieces -> [Part]? in
        var (parser, parts) = (start, [Part]())
        for piece in pieces + [nil] {
            if let piece { parser.feed(piece) } else { parser.finish() }
            while let event = parser.next() {
                switch event {
                case .part(let headers): parts.append(Part(disposition: headers.value(of: "content-disposition") ?? []))
                case .bytes(let bytes): parts[parts.count - 1].content += bytes.array
                case .partEnd: break
                case .end: return parts
                case .failure: return nil
                }
            }
        }
        check(false, "a form ends or fails")
        return nil
    }
    var post = PostForm()
    for part in parts ?? [] {
        let disposition = ParameterizedValue(part.disposition)
        if let filename = disposition["filename"] { post.substitute(filename: filename) }
        try post.append(disposition["name"] ?? [], part.content)
    }
    if let signature = try post.signature() { checkIsForged(signature) }
}
