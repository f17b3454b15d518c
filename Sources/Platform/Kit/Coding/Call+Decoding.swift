extension Reply {
    /// Another service's response, or the member of it with this name, as a typed value.
    package func read<View: Decodable>(_ type: View.Type = View.self, _ name: String? = nil) throws -> View {
        let value = name.map { body?[$0] ?? .null } ?? body ?? .null
        do {
            return try ValueDecoder.decode(type, from: value, named: name ?? "body", source: .lenientRequest)
        } catch let fault as Fault {
            throw Fault(500, "Another service has sent an unexpected response.", detail: "\(type): \(fault.message)")
        }
    }
}

extension Call {
    /// The object that the body has under `name`, as a typed request.
    package func decode<Request: Decodable>(
        _ name: String, as type: Request.Type = Request.self, source: ValueDecoder.Source = .request
    ) throws -> Request {
        guard let value = body[name] else { throw Fault.invalid("Invalid input: '\(name)' is a required property.") }
        return try ValueDecoder.decode(type, from: value, named: name, source: source)
    }
}
