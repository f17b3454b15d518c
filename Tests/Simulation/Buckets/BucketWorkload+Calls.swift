/// Single requests.
extension BucketWorkload {
    func someCall(_ key: String) -> BucketCall {
        if !cuts.isEmpty, cluster.historiesLost == nil, world.chance(0.2) {
            return someCall(key, toOneOf: cuts.compactMap(\.view))
        }
        if !uploads.isEmpty, world.chance(0.3) {
            let (key, id, content, etag) = uploads[uploads.count - 1]
            if world.chance(0.15) { return BucketCall(.abort(upload: id), key) }
            uploads.removeLast()
            return BucketCall(.complete(content, someCondition(), upload: id, etag: etag), key)
        }
        let versions = recentVersions(of: key)
        switch world.pick(0..<22) {
        case 0 where has(.copies): return BucketCall(.get, key, by: .copy)
        case 0...2: return BucketCall(.get, key, api: someAPI())
        case 3...4: return BucketCall(.list, api: someAPI())
        case 5...6: return BucketCall(.listVersions)
        case 7...8:
            return world.chance(0.2) ? BucketCall(.delete, key, by: .batch) : BucketCall(.delete, key, api: someAPI())
        case 9 where !versions.isEmpty: return BucketCall(.getVersion(world.pick(versions)), key)
        case 10...11 where !versions.isEmpty: return deletion(of: world.pick(versions), key)
        case 12 where hasLock && !versions.isEmpty:
            return BucketCall(.hold(world.pick(versions), isOn: world.chance(0.5)), key)
        case 13 where has(.tags):
            return someAPI() == .swift
                ? BucketCall(.metadata, key, api: .swift) : BucketCall(world.pick([.tag, .untag]), key)
        case 14...15 where hasLock:
            let lock: BucketCall.Lock = world.pick([
                .hold, .compliance(untilDay: someDay()), .governance(untilDay: someDay()),
            ])
            return BucketCall(.put(newContent(), someCondition(), lock), key)
        case 16 where has(.swift) && versions.contains { $0 != "null" } && world.chance(0.5):
            return BucketCall(.restore(world.pick(versions.filter { $0 != "null" })), key, api: .swift)
        default: return write(key)
        }
    }

    /// A bucket with a base has versions that none of its clients wrote.
    private func recentVersions(of key: String) -> [String] {
        let calls = cluster.calls.filter { $0.bucket == bucket }
        let listing = bucket == BucketCall.modelledBucket ? nil : calls.last { $0.action == .listVersions }
        let listed = listing?.entries.filter { $0.key == key }.compactMap(\.version) ?? []
        return listed + calls.filter { $0.key == key }.compactMap(\.version).suffix(3)
    }

    private func deletion(of id: String, _ key: String) -> BucketCall {
        if id != "null", someAPI() == .swift, world.chance(0.5) {
            return BucketCall(.deleteVersion(id), key, api: .swift)
        }
        return BucketCall(
            .deleteVersion(id), key, by: world.pick([.plain, .plain, .batch, hasLock ? .bypass : .plain]))
    }

    private func write(_ key: String) -> BucketCall {
        func fromSource(_ means: BucketCall.Means, api: BucketCall.API) -> BucketCall {
            BucketCall(.put(sources.removeLast(), nil, nil), key, api: api, by: means)
        }
        switch world.pick(0..<8) {
        case 0 where has(.copies) && !sources.isEmpty: return fromSource(.copy, api: someAPI())
        case 1 where has(.largeObjects) && !sources.isEmpty: return fromSource(.manifest, api: .swift)
        case 2 where has(.symlinks) && !sources.isEmpty: return fromSource(.symlink, api: .swift)
        case 3 where has(.transitions):
            return BucketCall(.put(newContent(), someCondition(), nil), key, by: .storageClass)
        case 4 where has(.expiry):
            let means = BucketCall.Means.expiring(onDay: cluster.today + world.pick(1...2))
            return BucketCall(.put(newContent(), nil, nil), key, api: .swift, by: means)
        default: return BucketCall(.put(newContent(), someCondition(), nil), key, api: someAPI())
        }
    }

    func someAPI() -> BucketCall.API { has(.swift) && world.chance(0.4) ? .swift : .s3 }

    func someCondition() -> BucketCall.Condition? { has(.conditions) && world.chance(0.3) ? .absent : nil }

    func someDay() -> Int { min(cluster.today + world.pick(1...4), BucketCall.lastDay) }

    /// Some bodies are long enough to be streamed to the devices, shared by copies, and erasure-coded.
    func newContent() -> BucketCall.Content {
        writes += 1
        return writes + (world.chance(0.3) ? world.pick([5_000, 10_000]) : 0)
    }
}
