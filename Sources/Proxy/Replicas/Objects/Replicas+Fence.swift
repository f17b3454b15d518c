import Daemon
import NIOCore
package import Ring
import StorageWire

extension Replicas {
    /// Closes a container's epochs below `epoch`. On return, their writes have ended or can reach no majority.
    ///
    /// - Returns: the highest fence that a device has, which is above `epoch` if the container's head is behind.
    @discardableResult
    package func fence(container: PathHash, at epoch: UInt64) async throws(OperationError) -> UInt64 {
        try await FenceRaise(loop: loop).run(container, epoch).highest
    }
}

/// Asks all devices for a fence, until enough of them have it.
struct FenceRaise {
    let loop: ReplicaLoop
    /// Whether writers have already waited for a device that does not respond.
    var isHurried = false

    /// Writers wait while a device that does not respond is awaited.
    private static let timeout = TimeAmount.milliseconds(1500)
    private static let hurriedTimeout = TimeAmount.milliseconds(200)
    private static let retryTime = TimeAmount.seconds(2)
    private static let pause = TimeAmount.milliseconds(100)

    /// Returns the highest fence that a device has, and whether every device has confirmed.
    func run(_ container: PathHash, _ epoch: UInt64) async throws(OperationError) -> (highest: UInt64, isOnAll: Bool) {
        guard loop.cluster.formats >= .release1Point1 else {
            throw OperationError(StorageFailure(.refused, "the upgrade is not finished"))
        }
        var retries = RetryWindow(Self.retryTime, from: loop.eventLoop.now)
        var timeout = isHurried ? Self.hurriedTimeout : Self.timeout
        while true {
            let cluster = loop.cluster
            let devices = Set(cluster.objects.values.flatMap(\.devices).compactMap { $0?.id }).sorted()
                .map { UInt16(truncatingIfNeeded: $0) }
            let step = FenceRequest.Step.raise(
                ContainerEpoch(container: container, epoch: epoch), ringsVersion: cluster.version)
            let replies = await loop.replicas.ask(
                devices.map { (.replication(.fence(FenceRequest(device: $0, step))), $0) }, timeout: timeout)
            timeout = Self.timeout
            var (highest, failure, voters) = (epoch, StorageFailure?.none, Set<Int>())
            for (device, reply) in zip(devices, replies) {
                if case .replication(.fences(let fences, let isInSync)) = reply, let fence = fences.first {
                    highest = max(highest, fence.epoch)
                    if isInSync { voters.insert(Int(device)) }
                } else {
                    let reason = if case .failed(let cause) = reply { "\(cause.reason) \(cause.detail)" } else { "" }
                    failure = StorageFailure(.unreachable, "device \(device) could not be fenced: \(reason)")
                }
            }
            guard let failure, !cluster.hasMajorityEverywhere(voters) else { return (highest, failure == nil) }
            guard retries.allowsAnother(at: loop.eventLoop.now) else { throw OperationError(failure) }
            await loop.sleep(Self.pause)
        }
    }
}

extension Cluster {
    /// A bucket's parts and moved bodies can be in any storage policy, so all of them count.
    fileprivate func hasMajorityEverywhere(_ devices: Set<Int>) -> Bool {
        objects.allSatisfy { policy, ring in
            isEventual(policy)
                || (0..<ring.partitionCount).allSatisfy { partition in
                    let primaries = ring.primaries(of: partition)
                    return primaries.isEmpty
                        || Quorum(replicas: primaries.count).isMajority(primaries.count(where: devices.contains))
                }
        }
    }
}
