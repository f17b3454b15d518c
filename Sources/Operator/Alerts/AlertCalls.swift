import JSON
import Monitoring
import RemoteCalls

/// What nodes and commands ask a node about alerts.
enum AlertCalls {
    /// From a node that means to send the cluster's alerts.
    struct Poll: StoredValue {
        /// Its number in the cluster map.
        let node: Int
        let digest: Int64
    }

    /// The response to a `Poll`.
    struct Report: StoredValue {
        /// The lowest number among the nodes that have polled lately.
        let sender: Int?
        /// `nil` if it has the poll's digest.
        let state: AlertState?
        let machine: CheckResults?
        let cloud: [Finding]
        /// Whether `cloud` is complete; `nil` on a node without a cloud.
        let isCloudReady: Bool?
        /// The retries that have ended since the last poll. The sender records them, so that no two nodes do at once.
        var retried: [Dispatch] = []
    }

    /// A message and its channel.
    struct Dispatch: StoredValue {
        let message: AlertMessage
        let channel: AlertChannel
        /// After an attempt, why it has failed.
        var failure: String?
    }

    /// How a test message has fared.
    struct Delivery: StoredValue {
        let failure: String?
    }

    static let poll = NodeCall<Poll, Report>("alerts.poll", timeout: .seconds(3))
    /// Responds with the merged state.
    static let merge = NodeCall<AlertState, AlertState>("alerts.merge", timeout: .seconds(3))
    /// Merges, and responds when that is durable.
    static let store = NodeCall<AlertState, Nothing>("alerts.store", timeout: .seconds(10))
    /// Responds at once. The outcome is in a later `Report`.
    static let retry = NodeCall<Dispatch, Nothing>("alerts.retry", timeout: .seconds(3))
    static let test = NodeCall<AlertChannel, Delivery>("alerts.test", timeout: .seconds(30))
}
