import Access
import Daemon
import NIOCore
import StorageWire

/// Makes objects of files that come together, many at once, and notes what becomes of each. Bound to its event loop.
final class BulkUpload {
    /// Under way at once.
    private static let width = 256
    /// Bytes that all of those may take until they are stored.
    private static let memory = 16 << 20
    /// Containers that are known at once.
    private static let mostContainers = 10_000

    /// A file on its way.
    private struct Transfer {
        var upload: ObjectUpload?
        /// Bytes that it takes at most.
        var memory: Int
        /// Of a hard link: the file that it copies.
        var source: ExtractedFile?
    }

    private enum Container {
        case isSought
        case isThere
        /// It could not be made. Told of once, and only when its objects can't be stored either.
        case isMissing(OperationError?)
    }

    private let request: GatewayRequest
    private let account: [UInt8]
    private var report = BulkReport(.extract, status: 201)
    private var created = 0
    private var containersMade = 0
    private var hasServerError = false
    private var transfers: [ObjectName: Transfer] = [:]
    private var bytesInMemory = 0
    /// Objects that are older did not come from this request.
    private let began: Timestamp
    /// How many transfers are hard links.
    private var copies = 0
    private var containers: [[UInt8]: Container] = [:]
    /// Told whenever something that was waited for may be there.
    private let onChange: () -> Void

    init(_ request: GatewayRequest, account: [UInt8], onChange: @escaping () -> Void) {
        self.request = request
        self.account = account
        self.onChange = onChange
        began = request.loop.timestamps.next()
    }

    /// Why it goes no further.
    private(set) var problem: OperationError?
    var isOver: Bool { problem != nil || report.errors.count >= request.gateway.constraints.maxFailedExtractions }
    var isIdle: Bool { transfers.isEmpty }

    /// Whether a file can begin now: its container is known, and there is room for it. If not, `onChange` tells when to ask again.
    func isReady(for name: ObjectName, length: Int64) -> Bool {
        if containers[name.container] == nil { seek(name.container) }
        switch containers[name.container] {
        case nil, .isSought: return false
        case .isThere, .isMissing: break
        }
        if copies > 0, transfers.values.contains(where: { $0.source?.name == name }) { return false }
        // Of two files of the same name the later one counts.
        return transfers[name] == nil && transfers.count < Self.width
            && (bytesInMemory == 0 || bytesInMemory + memory(for: length) <= Self.memory)
    }

    /// As `isReady(for:length:)`, for a hard link: its source has to be stored first.
    func isReady(for name: ObjectName, copyOf source: ObjectName) -> Bool {
        isReady(for: name, length: .max) && transfers[source] == nil
    }

    /// Stores a hard link as a copy of a file that this request has stored.
    func copy(_ source: ObjectName, to name: ObjectName, _ headers: [MetadataItem]) {
        let file = ExtractedFile(source, of: request, since: began)
        transfers[name] = Transfer(memory: memory(for: .max), source: file)
        bytesInMemory += memory(for: .max)
        copies += 1
        file.open { [self] result in
            switch result {
            case .failure(let error): end(name, error)
            case .success(let object):
                // The names of one file share its extended attributes, which tar writes only with the first.
                let inherited = object.metadata.items.filter { item in
                    item.name.hasPrefixIgnoringCase(MetadataTarget.object.prefix)
                }
                let own = headers.filter { item in !inherited.contains { $0.name == item.name } }
                open(name, inherited + own, length: object.size) { [self] upload in
                    guard let upload else { return }
                    file.send(to: upload) { [self] in end(name, OperationError(.unavailable)) }
                }
            }
        }
    }

    private func memory(for length: Int64) -> Int { min(Int(clamping: length), request.loop.limits.uploadWindow) }

    /// Stores a file that is at hand.
    func store(_ name: ObjectName, _ headers: [MetadataItem], _ body: ByteBuffer) {
        begin(name, headers, length: Int64(body.readableBytes)) { upload in
            guard let upload else { return }
            upload.write(body)
            upload.finish()
        }
    }

    /// Begins to store a file that comes in pieces.
    ///
    /// - Parameter then: given what takes them, or `nil` when it can't be stored.
    func begin(
        _ name: ObjectName, _ headers: [MetadataItem], length: Int64, then: @escaping (ObjectUpload?) -> Void
    ) {
        let memory = memory(for: length)
        transfers[name] = Transfer(memory: memory)
        bytesInMemory += memory
        open(name, headers, length: length, then: then)
    }

    private func open(
        _ name: ObjectName, _ headers: [MetadataItem], length: Int64, then: @escaping (ObjectUpload?) -> Void
    ) {
        do throws(OperationError) {
            let metadata = try ObjectMetadata(
                put: headers, object: name.object, now: request.loop.timestamps.datingTicks,
                constraints: request.gateway.constraints)
            let use = ObjectUse.write(expires: metadata.deleteAt != nil)
            request.reach(name, .write, as: use, length: length) { [self] result in
                guard transfers[name] != nil else { return }
                switch result {
                case .failure(let error):
                    end(name, error)
                    then(nil)
                case .success(let target):
                    let upload = upload(name, target, metadata, length)
                    transfers[name]?.upload = upload
                    then(upload)
                }
            }
        } catch {
            end(name, error)
            then(nil)
        }
    }

    private func upload(
        _ name: ObjectName, _ target: ObjectTarget, _ metadata: ObjectMetadata, _ length: Int64
    ) -> ObjectUpload {
        ObjectUpload.make(
            request.loop, target, metadata.recordingExpiry(at: target, request.loop), expectedLength: length,
            accepts: { [gateway = request.gateway] _, size in
                gateway.metrics.bytesIn.add(UInt64(clamping: size))
                return true
            },
            completion: { [self] outcome, _ in
                switch outcome {
                case .stored: end(name, nil)
                case .conditionFailed, .refused: end(name, OperationError(.checksumMismatch))
                case .unavailable(let failure): end(name, request.error(for: failure))
                }
            })
    }

    private func end(_ name: ObjectName, _ error: OperationError?) {
        guard let transfer = transfers.removeValue(forKey: name) else { return }
        bytesInMemory -= transfer.memory
        if let source = transfer.source {
            copies -= 1
            source.close()
            if error != nil { transfer.upload?.cancel() }
        }
        // What did not take more takes nothing now, and whoever feeds it may go on.
        transfer.upload?.onPause?(false)
        if let error { fail(name, error) } else { created += 1 }
        onChange()
    }

    /// Notes that a file does not become an object.
    func fail(_ name: ObjectName, _ error: OperationError) {
        if case .isMissing(let reason?) = containers[name.container] {
            note(path(ofContainer: name.container), reason)
            containers[name.container] = .isMissing(nil)
        }
        note(name.container + [UInt8(ascii: "/")] + name.object, error)
    }

    private func note(_ path: [UInt8], _ error: OperationError) {
        if error.status >= 500 { hasServerError = true }
        if error.status == 401 || error.status == 403 { request.audit(part: path, status: UInt16(error.status), isObject: true) }
        let constraints = request.gateway.constraints
        let longest =
            constraints.maxAccountNameLength + constraints.maxContainerNameLength + constraints.maxObjectNameLength + 6
        report.errors.append((PercentEncoding.encoded(path.prefix(longest)), BulkReport.text(error.status)))
    }

    /// Gives up a file that does not come to its end: nothing is left of it.
    func cancel(_ name: ObjectName) {
        let transfer = transfers.removeValue(forKey: name)
        transfer?.source?.close()
        transfer?.upload?.cancel()
    }

    /// The client has gone away.
    func cancel() {
        for name in Array(transfers.keys) { cancel(name) }
    }

    // MARK: Containers

    /// As in a URL, but decoded.
    private func path(ofContainer name: [UInt8]) -> [UInt8] {
        Array("/v1/".utf8) + account + [UInt8(ascii: "/")] + name
    }

    /// Looks for a container, and makes it if it is missing and the caller may do so.
    private func seek(_ name: [UInt8]) {
        if containers.count >= Self.mostContainers { containers = [:] }
        containers[name] = .isSought
        func found(_ container: Container) {
            containers[name] = container
            onChange()
        }
        let question = Authorization.Question(action: .write, target: .container, account: account)
        request.reach(question, container: name) { [self] result in
            switch result {
            case .success: found(.isThere)
            case .failure(let error) where error.kind == .notFound:
                if let refusal = request.loop.settings?.nameCheck?.refusal(of: path(ofContainer: name)) {
                    return found(.isMissing(refusal))
                }
                if let denial = request.denial(of: "CreateBucket", onContainer: name, nil) {
                    return found(.isMissing(denial))
                }
                guard containersMade < request.gateway.constraints.maxContainersPerExtraction else {
                    let limit = request.gateway.constraints.maxContainersPerExtraction
                    problem = OperationError(.invalid, "More than \(limit) containers to create from tar.")
                    return found(.isMissing(nil))
                }
                containersMade += 1
                request.makeContainer(name, in: account) { result in
                    switch result {
                    case .success:
                        self.request.audit(part: name, status: 201, isObject: false)
                        found(.isThere)
                    case .failure(let error): found(.isMissing(error))
                    }
                }
            // Its access list may let the caller write objects, though not make it.
            case .failure(let error): found(.isMissing(error))
            }
        }
    }

    /// What is to be told at the end.
    func finish(_ failure: OperationError?) -> BulkReport {
        report.counts = [("Number Files Created", created)]
        if let problem = problem ?? failure {
            report.fail(problem)
        } else if !report.errors.isEmpty {
            report.status = BulkReport.text(hasServerError ? 502 : 400)
        } else if created == 0 {
            report.fail(OperationError(.invalid, "Invalid Tar File: No Valid Files"))
        }
        return report
    }
}
