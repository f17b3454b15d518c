package import Ring

/// A container and one of its epochs: the stamp of a write, or the fence below which a device refuses stamps.
package struct ContainerEpoch: Equatable, Sendable {
    package var container: PathHash
    package var epoch: UInt64

    package init(container: PathHash, epoch: UInt64) {
        self.container = container
        self.epoch = epoch
    }
}

/// Raises or reads the fences of a device, from release 1.1 on. The response is `fences`.
package struct FenceRequest: Equatable, Sendable {
    package enum Step: Equatable, Sendable {
        /// Responds with the container's fence, once that is durable and all writes below it have ended.
        ///
        /// `ringsVersion` is that of the rings by which the sender counts, or 0. A node with newer rings refuses.
        case raise(ContainerEpoch, ringsVersion: UInt64)
        /// Responds with the next page in the order of the hashes, or with none if all fences have this digest.
        case list(after: PathHash?, unlessDigest: UInt64)
    }

    package static let pageSize = 16_384

    package var device: UInt16
    package var step: Step

    package init(device: UInt16, _ step: Step) {
        self.device = device
        self.step = step
    }
}

extension StorageFailure {
    /// The refusal of a write whose stamp is below this fence.
    package static func closed(fence: UInt64) -> StorageFailure { StorageFailure(.closed, String(fence)) }

    /// For `closed`: the epoch in which the write can be repeated.
    package var fence: UInt64? { reason == .closed ? UInt64(detail) : nil }
}
