import PlatformKit
import ServiceAPI

/// Makes an instance's volume larger while it is detached.
struct ResizeVolume: InstanceOperation {
    static let kind = "resizeVolume"

    let header: OperationHeader
    /// In GiB.
    let size: Int

    var steps: [InstanceStep] {
        // A volume that has grown cannot shrink, so it counts with its new size even after a failure.
        let extend = InstanceStep("extend", { try $0.resources().extendVolume(to: size) }) { work in
            guard try work.instance().size != size, try work.resources().volume()?.size == size else { return }
            try work.fence.write { try work.change(event: "modify_volume", in: $0) { $0.size = size } }
        }
        return [
            .stopEngine,
            InstanceStep(
                "detach", seconds: 300, { try $0.resources().detachVolume() },
                undo: { try $0.resources().attachVolume() }),
            extend.then { work, rows in
                try work.change(event: "modify_volume", in: rows) { $0.size = size }
            },
            InstanceStep("attach", { try $0.resources().attachVolume() }), .startEngine, .finish(),
        ]
    }
}
