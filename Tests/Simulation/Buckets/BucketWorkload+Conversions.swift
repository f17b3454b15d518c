import Daemon

extension BucketWorkload {
    /// Changes the storage policy of a bucket with large objects, and meets the worker with requests and faults.
    func convert() throws {
        try within(world.pick(buckets)) {
            for key in keys where world.chance(0.7) {
                writes += 1
                try step(BucketCall(.put(writes + 10_000, nil, nil), key))
            }
            for _ in 0..<world.pick(1...2) {
                // A slow upload may outlast the conversion.
                writes += 1
                let slow = BucketCluster.Delivery(gap: world.microseconds(0...6_000_000))
                if has(.slowClients) {
                    cluster.send(aim(BucketCall(.put(writes + 5_000, nil, nil), world.pick(keys))), slow)
                }
                try step(BucketCall(.convert(to: world.pick(cluster.policyNames))))
                cluster.awaitFirstMove()
                if has(.snapshots), world.chance(0.3) { try useSnapshots() }
                for _ in 0..<world.pick(1...3) { try step(someCall(world.pick(keys)), risk: 0.4, spread: 8_000) }
            }
        }
    }
}

extension BucketCluster {
    /// Lets time pass until a conversion has moved a body, or has had the time for that.
    fileprivate func awaitFirstMove() {
        let (end, workers) = (world.now + 5 * Simulation.second, workers(named: "bucket-conversion"))
        let before = workers.map(\.status.done)
        while world.now < end, zip(workers, before).allSatisfy({ $0.status.done <= $1 }) {
            world.run(until: world.now + 1_000_000)
        }
    }
}
