import Daemon
import Glibc
import OpenAPI
import PlatformKit

/// Gives `make api` and its test the descriptions of exactly the services that a node has assembled.
enum APIExport {
    /// Appends to the existing file that `RINGFORT_TEST_RESPONSES` names.
    static var responseLog: ResponseLog? {
        #if RINGFORT_DEVELOPMENT_BUILD
            getenv("RINGFORT_TEST_RESPONSES").map { ResponseLog(path: String(cString: $0)) }
        #else
            nil
        #endif
    }

    /// Writes one file for each service, if `RINGFORT_TEST_OPENAPI` names a directory.
    static func writeIfRequested(_ services: [Service]) throws {
        guard let directory = getenv("RINGFORT_TEST_OPENAPI").map({ String(cString: $0) }) else { return }
        for service in services {
            let text = try OpenAPIDescription(of: service).text
            try AtomicFile.write(Array(text.utf8), to: "\(directory)/\(service.name).yaml")
        }
    }
}
