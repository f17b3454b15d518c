package import AMQP
package import JSON
package import Logging
package import Messaging

/// Carries commands to the agents of other hosts through the message broker, where the operator has asked for that.
/// Otherwise they use the nodes' own tunnel, and the broker can neither delay nor send one.
package final class CommandBroker: Sendable {
    /// What decides whether the broker is used. It may change while the node runs.
    package struct Policy: Sendable {
        let isRequested, hasAgentOnlyNodes, hasRelease1Nodes: Bool

        /// - Parameter isRequested: the setting `cloud.broker-commands`.
        package init(isRequested: Bool, hasAgentOnlyNodes: Bool, hasRelease1Nodes: Bool) {
            self.isRequested = isRequested
            self.hasAgentOnlyNodes = hasAgentOnlyNodes
            self.hasRelease1Nodes = hasRelease1Nodes
        }

        /// Hypervisors beyond the control nodes have no connection to the broker.
        var sends: Bool { isRequested && !hasAgentOnlyNodes }

        /// Whether this host takes commands. Release 1.0 sends its own to any broker that is set.
        var listens: Bool { isRequested || hasRelease1Nodes }
    }

    /// Each agent serves it under the name of its host.
    private static let topic = Topic("ringfort", "compute-agent")
    private static let timeout = Duration.seconds(10)

    private let broker: @Sendable () -> BrokerAddress?
    private let policy: @Sendable () -> Policy
    private let bus: BrokerBus

    package init(
        logger: Logger, broker: @escaping @Sendable () -> BrokerAddress?,
        queues: @escaping @Sendable () -> BrokerQueueType, policy: @escaping @Sendable () -> Policy
    ) throws {
        self.broker = broker
        self.policy = policy
        bus = try BrokerBus(durability: queues().durability, logger: logger) { policy().listens ? broker() : nil }
    }

    /// Returns the agent's response, or `nil` at once if commands do not go through the broker. Blocks.
    package func send(_ command: JSONValue, to host: String) throws -> JSONValue? {
        guard broker() != nil, policy().sends else { return .none }
        let call = MethodCall("run", [JSONMember("command", command)])
        return try bus.call(Self.topic, server: host, call, within: Self.timeout)
    }

    /// Takes the commands for a host. The caller closes the server.
    package func serve(as host: String, _ respond: @escaping @Sendable (JSONValue) -> JSONValue) throws
        -> any MessageServer
    {
        try bus.serve(Self.topic, as: host, threads: 8, [Endpoint(version: "1.0") { respond($0["command"]) }])
    }

    package func close() { bus.close() }
}
