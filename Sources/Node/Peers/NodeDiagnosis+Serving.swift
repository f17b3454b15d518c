import Diagnostics
package import LocalNode
package import Membership
package import RemoteCalls
package import StorageWire

extension NodeDiagnosis {
    /// Responds to `doctor`. A node without an API has neither `rates` nor logs.
    package static func serve(
        on calls: CallTable, map: MapService, listener: StorageServer, rates: RateExchange?, openings: Set<NodeOpening>,
        blockedLogBuckets: @escaping @Sendable () -> [String]
    ) {
        calls.serve(call, mayBlock: false) { [weak listener, weak rates] _ in
            var diagnosis = NodeDiagnosis()
            diagnosis.otherNodes = map.peers.compactMapValues { $0.remote.otherNode }
            diagnosis.outdatedPeers = listener?.outdatedPeers
            diagnosis.coordinator = rates?.coordinator
            diagnosis.hasLimitedTraffic = rates?.hasLimitedTraffic ?? false
            diagnosis.blockedLogBuckets = blockedLogBuckets()
            diagnosis.openings = openings.map(\.rawValue)
            return diagnosis
        }
    }
}
