import Daemon
import JSON
import Synchronization

/// The `NodeCall`s that a node serves.
package final class CallTable: Sendable {
    package typealias Respond = @Sendable (CallResponse) -> Void

    private struct Entry {
        let mayBlock: Bool
        let handle: @Sendable (CallRequest, @escaping Respond) throws -> Void
    }

    /// The responses to one call, by the text of their requests, as long as the rows behind them are the same.
    private final class Responses: Sendable {
        let known = Mutex<(revision: UInt64, byRequest: [String: CallResponse])>((0, [:]))
    }

    private static let maxKeptResponses = 20_000

    private let entries = Mutex<[String: Entry]>([:])

    package init() {}

    /// - Parameter mayBlock: false if the handler only reads memory. It then never waits behind others.
    package func serve<Request, Response>(
        _ call: NodeCall<Request, Response>, mayBlock: Bool = true,
        _ handle: @escaping @Sendable (Request) throws -> Response
    ) {
        add(call.name, mayBlock: mayBlock) { request, respond in
            respond(CallResponse(body: ValueEncoder.encode(try handle(Self.body(of: request)))))
        }
    }

    /// For a call that hosts repeat all the time. While `revision` stays the same, the same request gets the same response
    /// without the handler, and a caller that has it gets only its generation.
    ///
    /// - Parameters:
    ///   - revision: `nil` if the response to a request must not be reused.
    ///   - repeated: is called instead of the handler then.
    package func serve<Request, Response>(
        _ call: NodeCall<Request, Response>, revision: @escaping @Sendable (Request) -> UInt64?,
        repeated: @escaping @Sendable (Request) -> Void = { _ in },
        _ handle: @escaping @Sendable (Request) throws -> Response
    ) {
        let responses = Responses()
        add(call.name, mayBlock: true) { message, respond in
            let (request, key): (Request, String) = (try Self.body(of: message), message.body?.text ?? "")
            // Taken first: a change during the handler makes its response outdated.
            let current = revision(request)
            let kept = responses.known.withLock { $0.revision == current ? $0.byRequest[key] : nil }
            if kept != nil { repeated(request) }
            var response = try kept ?? Self.numbered(ValueEncoder.encode(handle(request)))
            if let current, kept == nil {
                responses.known.withLock { [response] known in
                    if known.revision < current || known.byRequest.count >= Self.maxKeptResponses {
                        known = (current, [:])
                    }
                    if known.revision == current { known.byRequest[key] = response }
                }
            }
            if response.generation == message.known { response.body = nil }
            respond(response)
        }
    }

    /// For a handler that returns at once, and responds from another thread.
    package func serveLater<Request, Response>(
        _ call: NodeCall<Request, Response>,
        _ handle: @escaping @Sendable (Request, @escaping @Sendable (Result<Response, any Error>) -> Void) -> Void
    ) {
        add(call.name, mayBlock: false) { request, respond in
            handle(try Self.body(of: request)) { result in
                do { respond(CallResponse(body: ValueEncoder.encode(try result.get()))) } catch {
                    respond(CallResponse(error))
                }
            }
        }
    }

    /// `nil` for a call that is not served here.
    package func mayBlock(_ request: CallRequest) -> Bool? { entries.withLock { $0[request.name]?.mayBlock } }

    /// Runs the handler on this thread.
    package func receive(_ request: CallRequest, respond: @escaping Respond) {
        guard let entry = entries.withLock({ $0[request.name] }) else {
            return respond(CallResponse(outage: "the node does not serve \(request.name) now"))
        }
        do { try entry.handle(request, respond) } catch { respond(CallResponse(error)) }
    }

    /// The same for a caller in this process, which waits.
    package func response(to request: CallRequest) -> CallResponse {
        let result = Mutex(CallResponse(outage: ""))
        let done = Semaphore()
        receive(request) { response in
            result.withLock { $0 = response }
            done.post()
        }
        done.wait()
        return result.withLock { $0 }
    }

    /// Lets go of all handlers.
    package func close() { _ = entries.withLock { exchange(&$0, with: [:]) } }

    private func add(
        _ name: String, mayBlock: Bool, _ handle: @escaping @Sendable (CallRequest, @escaping Respond) throws -> Void
    ) {
        entries.withLock { $0[name] = Entry(mayBlock: mayBlock, handle: handle) }
    }

    private static func body<Request: Decodable>(of request: CallRequest) throws -> Request {
        try ValueDecoder.decode(Request.self, from: request.body ?? .null, named: request.name, source: .stored)
    }

    /// The generation is the FNV-1a hash of the body, so all nodes give the same one.
    private static func numbered(_ body: JSONValue) -> CallResponse {
        let hash = body.encoded.reduce(0xCBF2_9CE4_8422_2325 as UInt64) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
        return CallResponse(body: body, generation: Int(hash >> 1))
    }
}
