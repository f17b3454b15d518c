package import Addressing

/// What one host's HAProxy process does for one load balancer.
package struct BalancerPlan: Equatable, Sendable, Codable {
    package struct Route: Equatable, Sendable, Codable {
        package let destination: IPPrefix
        package let gateway: IPAddress

        package init(to destination: IPPrefix, via gateway: IPAddress) {
            (self.destination, self.gateway) = (destination, gateway)
        }
    }

    /// A port of the process's network namespace.
    package struct Interface: Equatable, Sendable, Codable {
        package let port, mac: String
        package let mtu: Int
        package let address: IPAddress
        package let subnet: IPPrefix
        package var routes: [Route] = []

        package init(port: String, mac: String, mtu: Int, address: IPAddress, subnet: IPPrefix) {
            (self.port, self.mac, self.mtu, self.address, self.subnet) = (port, mac, mtu, address, subnet)
        }
    }

    /// One side of TLS connections. Certificates and keys are PEM.
    package struct TLS: Equatable, Sendable, Codable {
        /// Each a key with its chain. The first is for clients that name no host.
        package var identities: [String] = []
        package var authorities, revocations: String?
        package var isPeerRequired = false
        package var ciphers: String?
        /// As in `TLSv1.2`.
        package var versions: [String] = []
        package var applicationProtocols: [String] = []

        package init() {}
    }

    package struct Listener: Equatable, Sendable, Codable {
        package let id: String
        package let port: Int
        package let isHTTP: Bool
        package var tls: TLS?
        package var pool: String?
        package var connectionLimit: Int?
        /// Empty for all.
        package var allowedClients: [IPPrefix] = []
        package var headers: [ForwardedHeader] = []
        /// The value of `Strict-Transport-Security`.
        package var transportSecurity: String?
        package var timeouts = Timeouts()
        package var policies: [Policy] = []

        package init(id: String, port: Int, isHTTP: Bool) { (self.id, self.port, self.isHTTP) = (id, port, isHTTP) }
    }

    /// In milliseconds.
    package struct Timeouts: Equatable, Sendable, Codable {
        package var client = 50_000, connect = 5000, member = 50_000, inspection = 0
    }

    package enum ForwardedHeader: String, CaseIterable, Sendable, Codable {
        case address = "X-Forwarded-For"
        case port = "X-Forwarded-Port"
        case scheme = "X-Forwarded-Proto"
        case verifyResult = "X-SSL-Client-Verify"
        case hasCertificate = "X-SSL-Client-Has-Cert"
        case subject = "X-SSL-Client-DN"
        case commonName = "X-SSL-Client-CN"
        case issuer = "X-SSL-Issuer"
        case fingerprint = "X-SSL-Client-SHA1"
        case notBefore = "X-SSL-Client-Not-Before"
        case notAfter = "X-SSL-Client-Not-After"
    }

    package struct Policy: Equatable, Sendable, Codable {
        package enum Action: Equatable, Sendable {
            case reject
            case redirect(String, isPrefix: Bool, status: Int)
            case pool(String)
        }

        package let action: Action
        /// All must match.
        package let rules: [Rule]

        package init(_ action: Action, rules: [Rule]) { (self.action, self.rules) = (action, rules) }
    }

    package struct Rule: Equatable, Sendable, Codable {
        package enum Subject: String, CaseIterable, Sendable, Codable {
            case cookie = "COOKIE"
            case fileType = "FILE_TYPE"
            case header = "HEADER"
            case hostName = "HOST_NAME"
            case path = "PATH"
            case hasCertificate = "SSL_CONN_HAS_CERT"
            case verifyResult = "SSL_VERIFY_RESULT"
            case subjectField = "SSL_DN_FIELD"
        }

        package enum Comparison: String, CaseIterable, Sendable, Codable {
            case contains = "CONTAINS"
            case endsWith = "ENDS_WITH"
            case equalTo = "EQUAL_TO"
            case regex = "REGEX"
            case startsWith = "STARTS_WITH"
        }

        package let subject: Subject
        package let key: String
        package let comparison: Comparison
        package let value: String
        package let isInverted: Bool

        package init(_ subject: Subject, key: String, _ comparison: Comparison, _ value: String, isInverted: Bool) {
            (self.subject, self.key, self.comparison) = (subject, key, comparison)
            (self.value, self.isInverted) = (value, isInverted)
        }
    }

    package struct Pool: Equatable, Sendable, Codable {
        package enum Algorithm: String, CaseIterable, Sendable, Codable {
            case roundRobin = "ROUND_ROBIN"
            case leastConnections = "LEAST_CONNECTIONS"
            case sourceAddress = "SOURCE_IP"
            case sourceAddressAndPort = "SOURCE_IP_PORT"
        }

        package enum Transport: String, CaseIterable, Sendable, Codable {
            case http = "HTTP"
            case https = "HTTPS"
            case proxy = "PROXY"
            case proxy2 = "PROXYV2"
            case tcp = "TCP"
            /// HAProxy only checks its members, for OVN.
            case udp = "UDP"
        }

        package enum Persistence: Equatable, Sendable {
            case sourceAddress, ownCookie
            case applicationCookie(String)
        }

        package let id: String
        package let transport: Transport
        package let algorithm: Algorithm
        package var persistence: Persistence?
        package var tls: TLS?
        package var monitor: Monitor?
        package var members: [Member] = []

        package init(id: String, _ transport: Transport, _ algorithm: Algorithm) {
            (self.id, self.transport, self.algorithm) = (id, transport, algorithm)
        }
    }

    package struct Member: Equatable, Sendable, Codable {
        package let id: String
        package let address: IPAddress
        package let port: Int
        package var weight = 1
        package var isBackup = false
        package var monitorAddress: IPAddress?
        package var monitorPort: Int?

        package init(id: String, address: IPAddress, port: Int) {
            (self.id, self.address, self.port) = (id, address, port)
        }
    }

    package struct Monitor: Equatable, Sendable, Codable {
        package enum Probe: String, CaseIterable, Sendable, Codable {
            case http = "HTTP"
            case https = "HTTPS"
            case ping = "PING"
            case tcp = "TCP"
            case tlsHello = "TLS-HELLO"
            case udpConnect = "UDP-CONNECT"

            /// Whether each check starts a process.
            package var runsProcess: Bool { self == .ping || self == .udpConnect }
        }

        package let probe: Probe
        /// In seconds.
        package let interval, timeout: Int
        /// How many results in a row change a member's state.
        package let successes, failures: Int
        package var method = "GET", path = "/", version = "1.0", statuses = "200"
        package var host: String?

        package init(_ probe: Probe, interval: Int, timeout: Int, successes: Int, failures: Int) {
            (self.probe, self.interval, self.timeout) = (probe, interval, timeout)
            (self.successes, self.failures) = (successes, failures)
        }
    }

    /// Changes with the load balancer.
    package let serial: Int
    package let virtualAddress: IPAddress
    /// UDP listeners, of which only the port, the pool and the allowed clients count; see `DatagramRules`.
    package var datagramListeners: [Listener] = []
    /// Clients come through this one.
    package let front: Interface
    /// On the members' other subnets.
    package var others: [Interface] = []
    package var listeners: [Listener] = []
    package var pools: [Pool] = []

    package init(serial: Int, virtualAddress: IPAddress, front: Interface) {
        (self.serial, self.virtualAddress, self.front) = (serial, virtualAddress, front)
    }

    package var interfaces: [Interface] { [front] + others }
}
