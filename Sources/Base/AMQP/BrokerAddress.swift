internal import CRabbitMQ

/// Where a message broker is, and as whom it is used.
package struct BrokerAddress: Hashable, Sendable {
    package let host: String
    package let port: Int
    package let isEncrypted: Bool
    package let virtualHost: String
    package let user: String
    package let password: String

    /// Nil for anything but `amqp://user:password@host:port/virtual-host`, or `amqps://`. What is left out is what brokers begin with: `guest` twice, 5672 or
    /// 5671, and `/`.
    ///
    /// Source: RabbitMQ URI Specification.
    package init?(_ url: String) {
        var text = Array(url.utf8CString)
        let found = text.withUnsafeMutableBufferPointer { text -> BrokerAddress? in
            var parts = amqp_connection_info()
            guard let start = text.baseAddress, amqp_parse_url(start, &parts) == AMQP_STATUS_OK.rawValue else {
                return nil
            }
            return BrokerAddress(parts)
        }
        guard let found else { return nil }
        self = found
    }

    /// Nil where something is missing.
    private init?(_ parts: amqp_connection_info) {
        guard let host = parts.host, let virtualHost = parts.vhost, let user = parts.user,
            let password = parts.password,
            host.pointee != 0
        else { return nil }
        self.host = String(cString: host)
        port = Int(parts.port)
        isEncrypted = parts.ssl != 0
        // A slash at the end stands for nothing, as people write it; the specification means a virtual host with an empty name, which there is nowhere.
        self.virtualHost = virtualHost.pointee == 0 ? "/" : String(cString: virtualHost)
        self.user = String(cString: user)
        self.password = String(cString: password)
    }
}
