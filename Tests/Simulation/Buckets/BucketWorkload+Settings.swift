/// Clients that change many of a bucket's settings at once.
///
/// The modelled bucket gets those that leave its objects alone. A second one gets all, and has one locked version.
extension BucketWorkload {
    private static let lockedKey = "ledger"

    func createSettingsBucket() throws {
        let bucket = BucketCall.settingsBucket
        for action in [BucketCall.Action.createBucket, .versioning(isOn: true), .enableLock] {
            try cluster.insist(on: BucketCall(action, in: bucket))
        }
        let lock = BucketCall.Lock.compliance(untilDay: BucketCall.lastDay)
        try cluster.insist(on: BucketCall(.put(newContent(), nil, lock), Self.lockedKey, in: bucket))
    }

    func changeSettings() throws {
        let bucket = world.chance(0.6) ? BucketCall.settingsBucket : BucketCall.modelledBucket
        if world.chance(0.4) { try raceLongSettings(in: bucket) } else { try changeSomeSettings(in: bucket) }
        try step(BucketCall(.list, in: bucket), against: reads(in: bucket).filter { _ in world.chance(0.3) })
    }

    /// Each of them finds the head nearly empty.
    private func raceLongSettings(in bucket: String) throws {
        let long = settings(of: bucket).filter(BucketSetting.long.contains)
        try step(BucketCall(.list, in: bucket), against: long.map { BucketCall(.configure($0, nil), in: bucket) })
        let changes = long.map { BucketCall(.configure($0, value(of: $0, sizes: [55_000])), in: bucket) }
        try step(BucketCall(.list, in: bucket), against: changes, risk: 0.3, spread: world.pick([200, 2_000]))
    }

    private func changeSomeSettings(in bucket: String) throws {
        let (share, removals) = (world.pick([0.3, 1]), world.pick([0.1, 0.1, 0.8]))
        // Some get two changes.
        let chosen = settings(of: bucket).flatMap { setting in
            Array(repeating: setting, count: world.chance(share) ? world.pick([1, 1, 1, 2]) : 0)
        }
        let changes = chosen.map {
            BucketCall(.configure($0, world.chance(removals) ? nil : value(of: $0)), in: bucket)
        }
        try step(BucketCall(.list, in: bucket), against: changes, risk: 0.3)
    }

    /// Reads every setting, and tries to delete the locked version.
    func readSettings() throws {
        let buckets = [BucketCall.modelledBucket, BucketCall.settingsBucket]
        for read in buckets.flatMap(reads) { try cluster.insist(on: BucketCall(read.action, in: read.bucket)) }
        guard let id = cluster.calls.last(where: { $0.key == Self.lockedKey })?.version else { return }
        try cluster.alone(BucketCall(.deleteVersion(id), Self.lockedKey, in: BucketCall.settingsBucket))
        try cluster.insist(on: BucketCall(.listVersions, in: BucketCall.settingsBucket))
    }

    private func settings(of bucket: String) -> [BucketSetting] {
        bucket == BucketCall.settingsBucket ? BucketSetting.all : BucketSetting.harmless
    }

    private func reads(in bucket: String) -> [BucketCall] {
        settings(of: bucket).map { BucketCall(.show($0), in: bucket) }
    }

    private func value(of setting: BucketSetting, sizes: [Int] = [0, 20_000, 55_000]) -> BucketSetting.Value? {
        guard setting != .versioning else { return nil }
        writes += 1
        let isExcessive = setting == .website && world.chance(0.1)
        let size = isExcessive ? BucketSetting.excessiveSize : world.pick(sizes)
        return BucketSetting.Value(mark: writes, size: size)
    }
}
