import HTTPClient
import JSON
import PlatformKit

/// Requests and responses as the services declare them.
extension CloudSession {
    /// The body of a successful response.
    struct Response {
        fileprivate let body: JSONValue
        fileprivate let minor: Int?

        func view<View: FieldValue>(_ type: View.Type = View.self, in envelope: Envelope? = nil) throws -> View {
            do {
                return try Tolerant<View>(responseBody: body, in: envelope, minor: minor).view
            } catch let fault as Fault {
                throw LaunchError("the cloud sent an unexpected response: \(fault.detail ?? fault.message)")
            }
        }
    }

    /// Reads a view, from its type's envelope unless another is named.
    func get<View: FieldValue>(
        _ type: View.Type, _ service: Service, _ path: String, _ query: (any Query)? = nil, in envelope: Envelope? = nil
    ) throws -> View {
        let body = try send(service, "GET", Self.target(path, query?.parameters ?? []))
        return try Response(body: body, minor: service.minor).view(in: envelope)
    }

    /// Sends a request, in its type's envelope unless another is named.
    @discardableResult
    func submit(
        _ service: Service, _ method: String, _ path: String, _ request: some FieldValue, in envelope: Envelope? = nil,
        headers: [HTTPField] = []
    ) throws -> Response {
        let body = request.requestBody(in: envelope, minor: service.minor)
        return Response(body: try send(service, method, path, body, headers: headers), minor: service.minor)
    }
}

/// A view together with the JSON that the cloud has sent for it, which `--json` prints unchanged.
struct Received<View: Document>: FieldValue {
    static var schema: JSONSchema { View.schema }
    static var envelope: Envelope { View.envelope }
    static var blank: Received { Received(view: .blank, document: .null) }

    let view: View
    let document: JSONValue

    func json(_ coding: Coding) -> JSONValue { document }
}

extension Received {
    init(json: JSONValue, _ coding: Coding) throws {
        self.init(view: try Tolerant<View>(json: json, coding).view, document: json)
    }
}
