package import JSON

/// How services of the cloud speak to each other: in one process (`LocalBus`), or through a message broker (`BrokerBus`).
///
///     let server = try bus.serve(volumes, as: "host1", threads: 4, [Endpoint(version: "3.2", volumeMethods)])
///     let volume = try bus.call(volumes, MethodCall("create_volume", version: "3.0", ["size": 1]), within: .seconds(60))
///
/// All of it blocks, and is for worker threads.
package protocol MessageBus: Sendable {
    /// Has one of those who serve a topic do something, and waits for the answer.
    ///
    /// - Parameters:
    ///   - server: this one and no other.
    ///   - limit: after so long the call fails, and nobody begins with it any more.
    func call(_ topic: Topic, server: String?, _ call: MethodCall, within limit: Duration) throws(MessageError)
        -> JSONValue

    /// Has those who serve a topic do something, without hearing what has become of it.
    ///
    /// - Parameter limit: how long it may take until somebody is there who serves the topic; `.all` may be nobody.
    func cast(_ topic: Topic, to receiver: Receiver, _ call: MethodCall, within limit: Duration) throws(MessageError)

    /// Does what others ask for, until it is closed. Who takes a request answers it, once at most: it is lost when the process dies while working on it.
    ///
    /// - Parameters:
    ///   - name: of this server among those of the topic, such as its host.
    ///   - threads: for so many requests at once; others wait where another server can take them.
    func serve(_ topic: Topic, as name: String, threads: Int, _ endpoints: [Endpoint]) throws -> any MessageServer

    /// Tells those who `listen` of an event; nobody may be there. Returns false if the bus has not taken it.
    ///
    /// - Parameter event: as oslo.messaging has notifications (`event_type`, `payload` and so on).
    @discardableResult
    func notify(_ event: JSONValue) -> Bool

    /// Hears of events, each of which goes to one listener.
    func listen(threads: Int, _ hear: @escaping @Sendable (JSONValue) -> Void) throws -> any MessageServer

    /// Ends what the bus itself has begun. Its servers are closed before, and it is not used any more.
    func close()
}

extension MessageBus {
    /// Has any of those who serve a topic do something, and waits for the answer.
    package func call(_ topic: Topic, _ call: MethodCall, within limit: Duration) throws(MessageError) -> JSONValue {
        try self.call(topic, server: nil, call, within: limit)
    }

    /// Has those who serve a topic do something; a moment may pass until somebody is there.
    package func cast(_ topic: Topic, to receiver: Receiver = .any, _ call: MethodCall) throws(MessageError) {
        try cast(topic, to: receiver, call, within: .seconds(10))
    }
}

/// One who serves a topic or listens to events. Lives until it is closed.
package protocol MessageServer: Sendable {
    /// Takes nothing more, and returns when everything that was taken is done. What was not taken goes to another server.
    func close()
}

/// What servers are asked for, such as `cinder-volume` of `cinder`.
package struct Topic: Hashable, Sendable {
    /// The exchange that the messages of a service go through; OpenStack names it after the service.
    package let exchange: String
    package let name: String

    package init(_ exchange: String, _ name: String) {
        self.exchange = exchange
        self.name = name
    }

    /// Where the messages for all servers wait, or those for one of them.
    func queue(of server: String? = nil) -> String { server.map { "\(name).\($0)" } ?? name }
}

/// Who of a topic gets a message.
package enum Receiver: Hashable, Sendable {
    case any
    case server(String)
    case all
}

/// Why a message has not led to an answer.
package enum MessageError: Error, Hashable, CustomStringConvertible {
    /// A server has tried, and says what went wrong.
    case failed(RemoteFailure)
    /// Nothing was done, and nothing will be.
    case undelivered(String)
    /// Nobody knows whether it was done.
    case unanswered(String)

    package var description: String {
        switch self {
        case .failed(let failure): failure.description
        case .undelivered(let reason), .unanswered(let reason): reason
        }
    }
}

/// An error as it travels: handlers throw it when the caller is to tell it from others.
package struct RemoteFailure: Error, Hashable, CustomStringConvertible {
    /// The class, in the terms of OpenStack, such as `VolumeNotFound`.
    package let name: String
    /// Where the class is, such as `cinder.exception`.
    package let module: String
    package let message: String

    package init(_ name: String, module: String = "ringfort", _ message: String) {
        self.name = name
        self.module = module
        self.message = message
    }

    package var description: String { "\(name): \(message)" }
}
