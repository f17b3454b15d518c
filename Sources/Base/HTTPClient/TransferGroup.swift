import CCurl

/// A libcurl multi handle: runs transfers and keeps their connections for reuse.
///
/// Used by one thread at a time, except for `wake`.
final class TransferGroup: @unchecked Sendable {
    static let isLibraryReady = curl_initialize() == CURLE_OK

    private let multi: UnsafeMutableRawPointer
    private var transfers: [UnsafeMutableRawPointer: Transfer] = [:]

    init(maxIdleConnections: Int) throws(HTTPClientError) {
        guard Self.isLibraryReady, let multi = curl_multi_init() else { throw .outOfMemory }
        self.multi = multi
        curl_limit_idle_connections(multi, maxIdleConnections)
    }

    deinit {
        for easy in transfers.keys { curl_multi_remove_handle(multi, easy) }
        curl_multi_cleanup(multi)
    }

    func add(_ transfer: Transfer) {
        guard curl_multi_add_handle(multi, transfer.easy) == CURLM_OK else {
            return transfer.finish(HTTPClientError.outOfMemory)
        }
        transfers[transfer.easy] = transfer
    }

    /// Ends a transfer that is still running and closes its connection.
    func abort(_ transfer: Transfer, _ error: HTTPClientError) {
        guard transfers.removeValue(forKey: transfer.easy) != nil else { return }
        curl_multi_remove_handle(multi, transfer.easy)
        transfer.finish(error)
    }

    /// Does all work that needs no waiting. Transfers that end get their result and leave the group.
    func perform() {
        var running: Int32 = 0
        guard curl_multi_perform(multi, &running) == CURLM_OK else {
            for transfer in transfers.values { abort(transfer, HTTPClientError(.interrupted, "libcurl failed")) }
            return
        }
        var code = CURLE_OK
        while let easy = curl_next_finished(multi, &code) {
            curl_multi_remove_handle(multi, easy)
            transfers.removeValue(forKey: easy)?.finish(code: code)
        }
    }

    /// Waits for the network, for `wake` or for `limit`, then ends the transfers that have timed out.
    func wait(atMost limit: Duration) {
        let start = ContinuousClock.now
        let untilDeadline = transfers.values.compactMap { $0.request.deadline }.min().map { $0 - start }
        let milliseconds = (min(limit, untilDeadline ?? limit) / .milliseconds(1)).rounded(.up)
        curl_multi_poll(multi, nil, 0, Int32(max(milliseconds, 0)), nil)
        let waited = ContinuousClock.now - start
        for transfer in transfers.values {
            if let error = transfer.timeout(afterWaiting: waited) { abort(transfer, error) }
        }
    }

    /// Makes the current or the next `wait` return. Any thread may call it.
    func wake() { curl_multi_wakeup(multi) }
}
