import PlatformKit

/// Stops an instance's engine. Its server keeps running.
struct StopEngine: InstanceOperation {
    static let kind = "stop"

    let header: OperationHeader

    var steps: [InstanceStep] { [.stopEngine, .finish()] }
}
