import PlatformKit
import ServiceAPI

/// Has an instance take the role that its row names: after a detach, or a change that did not finish.
struct AssumeRole: InstanceOperation {
    static let kind = "assumeRole"

    let header: OperationHeader
    let formerPrimary: DatabaseInstanceID?

    var steps: [InstanceStep] { InstanceStep.roles(formerPrimary: formerPrimary) }
}
