package import DeviceLog
internal import Proxy

extension RowClassifier {
    /// Lets devices keep the counters from which a bucket's usage follows.
    package static let usage = RowClassifier(revision: RowClass.revision) { RowClass.share($0, $1, $2, $3) }
}
