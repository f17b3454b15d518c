import DeviceLog
package import NIOCore
package import Ring
package import StorageWire

extension ContainerServer {
    /// Deleted accounts of a device that still list containers, in the order of their hashes and from `first` on.
    ///
    /// Fails when the device can't be read; one that is not here has none.
    ///
    /// - Returns: the heads of `limit` accounts at most, and from where the next page goes on, if there may be one.
    package func deletedAccounts(
        on device: UInt16, from first: PathHash, limit: Int, eventLoop: any EventLoop
    ) -> EventLoopFuture<(tables: [TableHead], next: PathHash?)> {
        let accounts = HeadSelection("deleted", of: .account) { info, stats in
            // A head that can't be read is the auditor's; the account is found on another of its replicas.
            guard stats.total.rows > 0, let head = try? TableHead(decoding: info) else { return nil }
            return head.isDeletedAccount ? head : nil
        }
        return accounts.page(of: devices[device], from: first, limit: limit, on: eventLoop)
    }
}
