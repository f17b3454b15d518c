import PlatformKit

/// A node that runs etcd and PostgreSQL for the cloud.
package struct ControlMember: Equatable, Sendable {
    package let id, name, host: String
    /// The engines use the four ports after it.
    let storagePort: Int

    package static let portCount = 4

    package init(id: String, name: String, host: String, storagePort: Int) {
        self.id = id
        self.name = name
        self.host = host
        self.storagePort = storagePort
    }

    /// In etcd and Patroni. A machine that takes the name of a lost one is another member.
    var engineName: String { "\(name.prefix(40))-\(id.prefix(8))" }

    var etcdPort: Int { storagePort + 1 }
    var etcdPeerPort: Int { storagePort + 2 }
    var patroniPort: Int { storagePort + 3 }
    package var databasePort: Int { storagePort + 4 }

    /// Whether this machine can connect to the member's PostgreSQL. Blocks for two seconds at most.
    var isDatabaseReachable: Bool { PortProbe(host, port: databasePort, seconds: 2) == .accepted }

    /// Whether it votes in etcd although its Patroni is held back, as without a copy of the database. Blocks alike.
    var runsOnlyEtcd: Bool {
        PortProbe(host, port: patroniPort, seconds: 1) == .refused
            && PortProbe(host, port: etcdPort, seconds: 1) == .accepted
    }

    var etcdURL: String { "https://" + authority(host, etcdPort) }
    var etcdPeerURL: String { "https://" + authority(host, etcdPeerPort) }
    var patroniURL: String { "https://" + authority(host, patroniPort) }
}

/// What the cluster map says about the control plane.
package struct ControlPlan: Equatable, Sendable {
    /// With two members either loss would end the majority, so the first works alone until there are this many.
    static let fullSize = 3

    package let members: [ControlMember]
    /// Whether this node has the cloud's rows in SQLite, and is to create the database for them.
    package let isFounder: Bool
    /// Whether the rows are in the database.
    package let isEstablished: Bool
    /// Whether this node should be neither the primary nor the standby that commits wait for.
    package var handsOver: Bool

    func member(_ engineName: String?) -> ControlMember? { members.first { $0.engineName == engineName } }

    package init(members: [ControlMember], isFounder: Bool, isEstablished: Bool, handsOver: Bool) {
        self.members = members
        self.isFounder = isFounder
        self.isEstablished = isEstablished
        self.handsOver = handsOver
    }
}

/// Why a part of the control plane cannot run.
package struct ControlError: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

func authority(_ host: String, _ port: Int) -> String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
