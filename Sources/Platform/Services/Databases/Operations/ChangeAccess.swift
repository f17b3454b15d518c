import PlatformKit
import ServiceAPI

/// Applies an instance's allowed ranges and its public address.
struct ChangeAccess: InstanceOperation {
    static let kind = "changeAccess"

    let header: OperationHeader
    let previousAccess: DatabaseAccess

    var steps: [InstanceStep] {
        [
            InstanceStep("access", { try $0.resources().applyAccess() }, undo: { try $0.restore(previousAccess) }),
            .finish(),
        ]
    }
}
