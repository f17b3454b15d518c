import PlatformKit

/// Makes an instance's volume larger while it is detached.
struct ResizeVolume: InstanceOperation {
    static let kind = "resizeVolume"

    let header: OperationHeader
    /// In GiB.
    let size: Int

    var steps: [InstanceStep] {
        [
            .stopEngine,
            InstanceStep(
                "detach", seconds: 300, { try $0.resources().detachVolume() },
                undo: { try $0.resources().attachVolume() }),
            InstanceStep("extend", { try $0.resources().extendVolume(to: size) }).then { work, rows in
                try work.change(event: "modify_volume", in: rows) { $0.size = size }
            },
            InstanceStep("attach", { try $0.resources().attachVolume() }), .startEngine, .finish(),
        ]
    }
}
