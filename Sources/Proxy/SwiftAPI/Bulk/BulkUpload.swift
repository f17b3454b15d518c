import Access
import Daemon
import NIOCore
import Proxy
import StorageWire

/// Stores the files of an archive, many at once, and records the result of each. Bound to its event loop.
///
/// One task adds the files in their order: first `waitForRoom`, then `store`, `stream` or `copy`.
final class BulkUpload {
    private static let maxTransfers = 256
    /// What all transfers together may hold, in bytes.
    private static let maxMemory = 16 << 20
    private static let maxKnownContainers = 10_000

    private let request: ProxyRequest
    private let account: [UInt8]
    /// Older objects did not come from this request.
    private let began: Timestamp
    private var transfers: Set<ObjectName> = []
    /// The source of each hard link among them.
    private var sources: [ObjectName: ObjectName] = [:]
    private var bytesInMemory = 0
    /// Wakes the task that adds files.
    private var onTransferEnd: ((Bool) -> Void)?

    private var knownContainers: Set<[UInt8]> = []
    /// Reported once, and only with a failed object: an ACL may allow writing to a container but not creating it.
    private var containerErrors: [[UInt8]: OperationError] = [:]
    private var createdContainers = 0

    private var report = BulkReport(.extract, status: 201)
    private var createdFiles = 0
    private var hasServerError = false
    private var fatalProblem: OperationError?

    init(_ request: ProxyRequest, account: [UInt8]) {
        self.request = request
        self.account = account
        began = request.timestamps.next()
    }

    /// Whether it takes no more files.
    var hasGivenUp: Bool { fatalProblem != nil || report.errors.count >= request.constraints.maxFailedExtractions }

    // MARK: Files

    /// Creates the file's container if necessary, and waits until the file can begin. False if `hasGivenUp`.
    ///
    /// - Parameter source: of a hard link, which has to be stored first.
    func waitForRoom(for name: ObjectName, length: Int64, after source: ObjectName? = nil) async throws -> Bool {
        if !knownContainers.contains(name.container) { await prepareContainer(name.container) }
        while !hasGivenUp, !hasRoom(for: name, length: length) || source.map(transfers.contains) == true {
            try await waitForTransfer()
        }
        return !hasGivenUp
    }

    /// Stores a file that is in memory, in the background.
    func store(_ name: ObjectName, _ headers: [MetadataItem], _ body: ByteBuffer) async {
        let length = Int64(body.readableBytes)
        await transfer(name, length: length) { [request] in
            try await FileUpload.open(name, headers, length: length, for: request).finish(with: body)
        }
    }

    /// Stores a file while it arrives, and commits it in the background. Throws only the errors of `nextBytes`.
    func stream(
        _ name: ObjectName, _ headers: [MetadataItem], length: Int64, _ nextBytes: () async throws -> ByteBuffer?
    )
        async throws
    {
        let writer: ObjectWriter
        do { writer = try await FileUpload.open(name, headers, length: length, for: request) } catch {
            return fail(name, error)
        }
        while let bytes = try await nextBytes(), !hasGivenUp {
            do { try await writer.write(bytes) } catch { return fail(name, error) }
        }
        if !hasGivenUp { await transfer(name, length: length) { try await writer.finish() } }
    }

    /// Stores a hard link as a copy of a file that this request has stored, in the background.
    func copy(_ source: ObjectName, to name: ObjectName, _ headers: [MetadataItem]) async {
        await transfer(name, length: .max, source: source) { [request, began] in
            try await HardLink.copy(source, storedSince: began, to: name, headers, for: request)
        }
    }

    /// Waits for all transfers, and returns the final report.
    func finish(_ failure: OperationError?) async throws -> BulkReport {
        while !transfers.isEmpty { try await waitForTransfer() }
        report.counts = [("Number Files Created", createdFiles)]
        if let problem = fatalProblem ?? failure {
            report.fail(problem)
        } else if !report.errors.isEmpty {
            report.status = BulkReport.text(hasServerError ? 502 : 400)
        } else if createdFiles == 0 {
            report.fail(OperationError(.invalid, "Invalid Tar File: No Valid Files"))
        }
        return report
    }

    // MARK: Transfers

    private func memory(for length: Int64) -> Int { min(Int(clamping: length), request.limits.uploadWindow) }

    private func hasRoom(for name: ObjectName, length: Int64) -> Bool {
        // Of two files with the same name the later one counts, but not for the hard links before it.
        !transfers.contains(name) && !sources.values.contains(name) && transfers.count < Self.maxTransfers
            && (bytesInMemory == 0 || bytesInMemory + memory(for: length) <= Self.maxMemory)
    }

    private func waitForTransfer() async throws {
        _ = try await request.waitWhileConnected { onTransferEnd = $0 }
    }

    /// Returns when `work` first waits, so that immediate failures are recorded in the order of the files.
    private func transfer(
        _ name: ObjectName, length: Int64, source: ObjectName? = nil, _ work: @escaping () async throws -> StoredObject
    ) async {
        transfers.insert(name)
        sources[name] = source
        bytesInMemory += memory(for: length)
        await request.wait(until: { started in
            request.spawn { [self] in
                started()
                do {
                    request.gateway.metrics.bytesIn.add(UInt64(clamping: try await work().size))
                    createdFiles += 1
                } catch {
                    fail(name, error)
                }
                transfers.remove(name)
                sources[name] = nil
                bytesInMemory -= memory(for: length)
                onTransferEnd.take()?(true)
            }
        })
    }

    // MARK: Failures

    /// Records that a file does not become an object.
    func fail(_ name: ObjectName, _ error: any Error) {
        if let reason = containerErrors.removeValue(forKey: name.container) {
            record(path(ofContainer: name.container), reason)
        }
        record(name.container + [UInt8(ascii: "/")] + name.object, FileUpload.error(for: error, of: request))
    }

    private func record(_ path: [UInt8], _ error: OperationError) {
        if error.status >= 500 { hasServerError = true }
        if error.status == 401 || error.status == 403 {
            request.audit.record(part: path, status: UInt16(error.status), isObject: true)
        }
        let limits = request.constraints
        let maxLength = limits.maxAccountNameLength + limits.maxContainerNameLength + limits.maxObjectNameLength + 6
        report.errors.append((PercentEncoding.encoded(path.prefix(maxLength)), BulkReport.text(error.status)))
    }

    // MARK: Containers

    /// As in a URL, but decoded.
    private func path(ofContainer name: [UInt8]) -> [UInt8] {
        Array("/v1/".utf8) + account + [UInt8(ascii: "/")] + name
    }

    private func prepareContainer(_ name: [UInt8]) async {
        if knownContainers.count >= Self.maxKnownContainers { (knownContainers, containerErrors) = ([], [:]) }
        knownContainers.insert(name)
        do {
            do {
                // A policy that denies creating containers has no effect on one that exists.
                _ = try await request.gate.permit(.updateContainer, onBucket: name, in: account)
            } catch let error as OperationError where error.kind == .notFound {
                try await createContainer(name)
            }
        } catch {
            containerErrors[name] = request.operationError(error)
        }
    }

    private func createContainer(_ name: [UInt8]) async throws {
        try request.settings?.nameCheck?.refusal(of: path(ofContainer: name)).check()
        let permit = try await request.gate.permit(.createBucket, onBucket: name, in: account)
        let limit = request.constraints.maxContainersPerExtraction
        guard createdContainers < limit else {
            return fatalProblem = OperationError(.invalid, "More than \(limit) containers to create from tar.")
        }
        createdContainers += 1
        try await permit.create(after: permit.readState())
        request.audit.record(part: name, status: 201, isObject: false)
    }
}
