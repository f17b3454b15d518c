import PlatformKit

/// Gives an instance's server another flavor, and confirms that once the engine runs in it.
struct ResizeFlavor: InstanceOperation {
    static let kind = "resizeFlavor"

    let header: OperationHeader
    let flavor: Flavor

    var steps: [InstanceStep] {
        [
            .stopIfPossible,
            InstanceStep(
                "resize", { try $0.resources().resize(to: flavor) },
                undo: { try $0.resources().endResize(confirming: false) }),
            InstanceStep("await resize", { try $0.resources().awaitResize() }), .startEngine,
            InstanceStep("confirm", { try $0.resources().endResize(confirming: true) }).optional,
            .finish { work, rows in try work.change(event: "modify_flavor", in: rows) { $0.flavor = flavor } },
        ]
    }
}
