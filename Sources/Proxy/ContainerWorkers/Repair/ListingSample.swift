import StorageWire

/// Looks for listed objects whose record or bytes no device has, as after the loss of all their disks.
///
/// Objects are placed by hash, so the first rows of a listing are a fair sample.
enum ListingSample {
    /// The stored names of those among a bucket's first rows. A listing that cannot be read has none.
    static func missingObjects(of bucket: BucketName, rows limit: Int, _ proxy: BlockingProxy) throws -> [[UInt8]] {
        let table = TableTarget(cluster: proxy.cluster, account: bucket.account, container: bucket.container)
        let page: TablePage? = try proxy.run { loop, done in
            TablePage.read(loop, table, after: [], limit: limit) { done(.success(try? $0.get())) }
        }
        guard let page, page.state.isLive else { return [] }
        let areMissing: [Bool] = try proxy.map(page.rows) { loop, row, done in
            let target = ObjectTarget(
                cluster: loop.cluster, policy: row.policy, account: bucket.account, container: bucket.container,
                object: row.name)
            // Under eventual consistency only handoffs may have it.
            guard let target, !target.isEventual else { return done(.success(false)) }
            isAbsent(target, from: 0, loop) { isAbsent in
                guard !isAbsent, row.bytes > loop.limits.inlineBody else { return done(.success(isAbsent)) }
                lacksBody(target, loop) { done(.success($0)) }
            }
        }
        return zip(page.rows, areMissing).filter(\.1).map(\.0.name)
    }

    /// A shared body is on other disks than the record of a copy. Opening it reads no bytes.
    private static func lacksBody(_ target: ObjectTarget, _ loop: ProxyLoop, then: @escaping (Bool) -> Void) {
        var read: ObjectRead?
        read = ObjectRead(loop, target: target, wanted: .body) { outcome in
            loop.afterOthers {
                read.take()?.end()
                if case .unavailable(let failure) = outcome { then(failure == SharedRead.missing) } else { then(false) }
            }
        }
        read?.start()
    }

    private static func isAbsent(
        _ target: ObjectTarget, from index: Int, _ loop: ProxyLoop, then: @escaping (Bool) -> Void
    ) {
        guard index < target.primaries.count else { return then(true) }
        let read = ReadObject(address: target.address(index), wanted: .version, isOwn: true)
        loop.ask(.readObject(read), of: target.primaries[index]) { result in
            if case .success(.absent) = result {
                isAbsent(target, from: index + 1, loop, then: then)
            } else {
                then(false)
            }
        }
    }
}
