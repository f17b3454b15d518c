import PlatformKit
import Glibc

/// Starting over with an empty database, after every control node has lost its copy.
extension ControlDirectory {
    private static let request = "create-database"

    /// Whether this node is to create the database although the cloud has had one.
    package var isAskedToFound: Bool { exists(Self.request) }

    /// Throws if this or another control node may still have the old database: two would lose changes.
    package func askToFound(beside others: [ControlMember]) throws {
        guard !isAskedToFound else { return }
        let advice = "On every control node, stop the node, move `control` out of its data directory, and start it"
        guard !exists("postgresql/data"), !exists("etcd/data") else {
            throw ControlError("this node still has a database. \(advice)")
        }
        for member in others where PortProbe(member.host, port: member.etcdPeerPort, seconds: 3) != .refused {
            throw ControlError(
                "the control node \(member.name) may still have a database. \(advice). Remove one that is gone for good"
            )
        }
        try prepare()
        try write(Self.request, "")
    }

    /// To be called once the database exists.
    package func endFounding() { unlink("\(path)/\(Self.request)") }
}
