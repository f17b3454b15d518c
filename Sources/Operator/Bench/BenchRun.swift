import Daemon
import Glibc
import HTTPClient
import LocalNode
import S3Protocol
import Synchronization

/// One use of `ringfort bench`: its bucket, the names of its objects, and their deletion.
///
/// Objects are named by a random prefix and a counter. Nothing with another name is read, written or deleted.
package final class BenchRun: Sendable {
    let endpoint: BenchEndpoint
    let bucket: String
    let prefix: String
    let progress: StatusLine
    let putHeaders: [HTTPField]

    private let interrupted = Atomic(false)
    private let nextNumber = Atomic(0)
    private let mayOwnBucket = Atomic(false)
    private let mayHaveObjects = Atomic(false)

    private static let deleteConcurrency = 16
    private static let maxDeletePasses = 4
    private static let maxFailuresInARow = 32

    package init(_ endpoint: BenchEndpoint, storageClass: String?, showsProgress: Bool) {
        let name = "ringfort-bench-" + String(UInt128.random(in: .min ... .max), radix: 36)
        self.endpoint = endpoint
        bucket = endpoint.existingBucket ?? name
        prefix = name + "/"
        progress = StatusLine(isShown: showsProgress, logInterval: .seconds(1))
        putHeaders = storageClass.map { [HTTPField("x-amz-storage-class", $0)] } ?? []
    }

    var location: String { "s3://\(bucket)/\(prefix)" }
    var isInterrupted: Bool { interrupted.load(ordering: .relaxed) }

    func interrupt() {
        guard !interrupted.exchange(true, ordering: .relaxed) else { return }
        progress.clear()
        progress.say("Interrupted; cleaning up. Press Ctrl-C again to skip that.")
    }

    /// Reserves the numbers of new objects.
    func takeNumbers(_ count: Int) -> Range<Int> {
        mayHaveObjects.store(true, ordering: .relaxed)
        let (first, end) = nextNumber.add(count, ordering: .relaxed)
        return first..<end
    }

    func key(_ number: Int) -> String { prefix + String(number) }

    /// Makes the bucket, and checks with one empty object that what is written can be listed and deleted.
    func prepare() throws {
        let client = BenchClient(endpoint, bucket: bucket)
        func step(_ name: String, _ action: () throws -> Void) throws {
            do { try action() } catch { throw CommandError("Cannot \(name) at \(endpoint.url): \(error)") }
        }
        if endpoint.existingBucket == nil {
            try step("create a bucket") { try createBucket(client) }
        } else {
            var isLocked = false
            try step("read the bucket's object lock") { isLocked = try hasDefaultRetention(client) }
            guard !isLocked else {
                throw CommandError("The bucket has a default retention period, so objects could not be deleted.")
            }
        }
        // The same listing as the cleanup needs, before there is anything to clean up.
        try step("list the bucket") { _ = try deleteListed() }
        try step("write an object") {
            try client.send("PUT", key: key(takeNumbers(1).lowerBound), headers: putHeaders)
        }
        try step("delete an object") { try deleteObjects() }
    }

    /// Deletes what is left, and the bucket if this run made it.
    func cleanUp() throws {
        try deleteObjects()
        guard mayOwnBucket.load(ordering: .relaxed) else { return }
        try Self.delete { try BenchClient(endpoint, bucket: bucket).send("DELETE") }
    }

    /// Deletes this run's objects with all their versions, until a listing shows none.
    func deleteObjects() throws {
        guard mayHaveObjects.load(ordering: .relaxed) else { return }
        var failure: any Error = BenchFailure("deleted objects are still listed")
        for pass in 0..<Self.maxDeletePasses {
            do {
                guard try deleteListed() > 0 else { return mayHaveObjects.store(false, ordering: .relaxed) }
            } catch {
                failure = error
                usleep(100_000 << pass)
            }
        }
        throw failure
    }

    /// Runs `work` on several threads, each with its own connection, and shows `status` until all have ended.
    func inParallel(_ count: Int, status: () -> String, _ work: @escaping @Sendable (BenchClient) -> Void) throws {
        let ended = Mutex(0)
        var threads: [ServiceThread] = []
        defer { threads.forEach { $0.join() } }
        for _ in 0..<count {
            let thread = try ServiceThread(named: "bench") { [self] in
                work(BenchClient(endpoint, bucket: bucket))
                ended.withLock { $0 += 1 }
            }
            threads.append(thread)
        }
        while ended.withLock({ $0 < count }) {
            progress.show(status)
            usleep(10_000)
        }
    }

    /// Calls `action` for each index below `count`, on several threads. Stops at the first error, and throws it.
    func forEach(
        _ count: Int, concurrency: Int, status: (_ started: Int) -> String,
        _ action: @escaping @Sendable (BenchClient, Int) throws -> Void
    ) throws {
        let state = Mutex<(next: Int, failure: (any Error)?)>((0, nil))
        try inParallel(min(count, concurrency), status: { status(state.withLock { $0.next }) }) { client in
            while true {
                let index: Int? = state.withLock { state in
                    guard state.next < count, state.failure == nil else { return nil }
                    state.next += 1
                    return state.next - 1
                }
                guard let index else { return }
                do { try action(client, index) } catch { state.withLock { $0.failure = $0.failure ?? error } }
            }
        }
        if let failure = state.withLock({ $0.failure }) { throw failure }
    }

    private func createBucket(_ client: BenchClient) throws {
        let region = endpoint.signing.region
        let document = """
            <CreateBucketConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/">\
            <LocationConstraint>\(region)</LocationConstraint></CreateBucketConfiguration>
            """
        do {
            try client.send("PUT", body: .bytes(region == "us-east-1" ? [] : Array(document.utf8)))
            mayOwnBucket.store(true, ordering: .relaxed)
        } catch {
            // After a timeout or a server error the bucket may exist.
            let wasNotSent = [.unreachable, .invalidRequest].contains((error as? HTTPClientError)?.kind)
            let wasRefused = ((error as? BenchFailure)?.status ?? 500) < 500
            mayOwnBucket.store(!wasNotSent && !wasRefused, ordering: .relaxed)
            throw error
        }
    }

    /// An endpoint without object locks returns 404, 501 or another document.
    private func hasDefaultRetention(_ client: BenchClient) throws -> Bool {
        do {
            return try client.document("ObjectLockConfiguration", query: [("object-lock", "")]).child("Rule") != nil
        } catch {
            guard let failure = error as? BenchFailure else { throw error }
            guard let status = failure.status, ![400, 404, 405, 501].contains(status) else { return false }
            throw error
        }
    }

    /// One pass over the listing of the prefix. Returns how many objects and versions it deleted.
    ///
    /// An object that cannot be deleted does not stop the pass; its error is thrown at the end.
    private func deleteListed() throws -> Int {
        let client = BenchClient(endpoint, bucket: bucket)
        // A bucket that this run made has no versions. Some endpoints cannot list versions, and keep none.
        var listsVersions = endpoint.existingBucket != nil
        var markers: [(name: String, value: String)] = []
        var deleted = 0
        var firstFailure: (any Error)?
        while true {
            let document: XMLElement
            do {
                let query = [listsVersions ? ("versions", "") : ("list-type", "2"), ("prefix", prefix)]
                document = try client.document(
                    listsVersions ? "ListVersionsResult" : "ListBucketResult", query: query + markers)
            } catch {
                guard listsVersions, markers.isEmpty, !mayKeepVersions(client) else { throw error }
                listsVersions = false
                continue
            }
            guard let page = try? S3ListingPage(document) else { throw BenchFailure("malformed listing") }
            let own = page.rows.filter { isOwn(String(decoding: $0.key, as: UTF8.self)) }
            let failures = try delete(own, after: deleted)
            deleted += own.count - failures.count
            firstFailure = firstFailure ?? failures.first
            // Without the version marker, whose version may be deleted by now. The next pass finds what this skips.
            let next = (try? page.next(after: []))?.prefix(1).map {
                (name: $0.name, value: String(decoding: $0.value, as: UTF8.self))
            }
            guard let next, next.map(\.value) != markers.map(\.value) else {
                if let firstFailure { throw firstFailure }
                return deleted
            }
            markers = next
        }
    }

    /// Deletes the rows of a listing, and returns the errors. Throws when so many fail in a row that the endpoint
    /// seems to be down.
    private func delete(_ rows: [S3ListingPage.Row], after deleted: Int) throws -> [any Error] {
        let failures = Mutex<(all: [any Error], inARow: Int)>(([], 0))
        try forEach(rows.count, concurrency: Self.deleteConcurrency, status: { "Deleting objects: \(deleted + $0)" }) {
            client, index in
            let key = String(decoding: rows[index].key, as: UTF8.self)
            let version = rows[index].versionID.map { [(name: "versionId", value: $0)] } ?? []
            do {
                try Self.delete { try client.send("DELETE", key: key, query: version) }
                failures.withLock { $0.inARow = 0 }
            } catch {
                let count = failures.withLock { failures in
                    failures.all.append(error)
                    failures.inARow += 1
                    return failures.inARow
                }
                if count > Self.maxFailuresInARow { throw error }
            }
        }
        return failures.withLock { $0.all }
    }

    private func mayKeepVersions(_ client: BenchClient) -> Bool {
        do {
            return try client.document("VersioningConfiguration", query: [("versioning", "")]).child("Status") != nil
        } catch {
            return (error as? BenchFailure)?.status != 501
        }
    }

    private func isOwn(_ name: String) -> Bool {
        guard let number = Int(name.dropFirst(prefix.count)) else { return false }
        return name == key(number) && (0..<nextNumber.load(ordering: .relaxed)).contains(number)
    }

    /// Tries three times; what is already gone counts as deleted.
    private static func delete(_ request: () throws -> Void) throws {
        for attempt in 1...3 {
            do { return try request() } catch {
                let status = (error as? BenchFailure)?.status ?? 500
                if status == 404 { return }
                guard attempt < 3, status >= 500 || status == 429 else { throw error }
                usleep(200_000)
            }
        }
    }
}
