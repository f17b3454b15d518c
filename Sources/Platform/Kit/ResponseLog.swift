import Glibc
import HTTPServer
import JSON

/// Appends responses to a file, one line of JSON each, which the integration tests check against the descriptions.
///
/// Responses contain secrets, so only the development build ever makes one.
package struct ResponseLog: Sendable {
    private let path: String

    package init(path: String) { self.path = path }

    func append(_ response: Response, to head: RequestHead, by route: Route, of service: Service) {
        let entry: JSONValue = [
            "service": .string(service.name), "method": .string(route.method), "route": .string(route.path),
            "target": .string(String(decoding: head.pathAndQuery, as: UTF8.self)),
            "version": JSONValue((try? service.versions?.asked(by: head))?.description),
            "status": .integer(Int(response.status.rawValue)), "is_streamed": .bool(response.stream != nil),
            "body": JSONValue(response.body.map { String(decoding: $0, as: UTF8.self) }),
        ]
        let descriptor = open(path, O_WRONLY | O_APPEND | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        // One call, so that the lines of several threads and nodes do not mix.
        let line = entry.encoded + [UInt8(ascii: "\n")]
        _ = write(descriptor, line, line.count)
    }
}
