import Access
import HTTPServer
import NIOCore
import StorageWire

/// POST or DELETE with `bulk-delete`: the body names what is to go, a line each. Who may delete what is asked for every one of them.
final class BulkDelete: WholeBodyRequest {
    override var longestBody: Int {
        let name = gateway.constraints.maxContainerNameLength + gateway.constraints.maxObjectNameLength + 2
        // Every byte may be percent-encoded.
        return min(16 << 20, gateway.constraints.maxDeletesPerRequest * 3 * name)
    }

    override var deletesInBulk: Bool { true }

    private var format = ListingFormat.text

    override func run() {
        // Nobody may delete anything without a token, and many names are much work.
        guard identity != nil else { return fail(OperationError(.unauthenticated)) }
        format = (try? AcceptHeader.bestFormat(head.value(of: "accept") ?? [])) ?? .text
        let type = head.value(of: "content-type") ?? []
        guard type.isEmpty || type.hasPrefixIgnoringCase("text/plain") else {
            return refuse(OperationError(.notAcceptable))
        }
        guard head.isChunked || head.contentLength != nil else { return refuse(OperationError(.lengthRequired)) }
        readBody()
    }

    /// Told in the body, as everything about bulk requests.
    private func refuse(_ error: OperationError) {
        var report = BulkReport(.delete, status: error.status)
        report.counts = [("Number Deleted", 0), ("Number Not Found", 0)]
        report.fail(error)
        SlowAnswer(self, format).end(report)
    }

    override func received(_ body: ByteBuffer) {
        guard let account else { return fail(OperationError(.notFound)) }
        var items: [BulkDeletion.Item] = []
        let limit = gateway.constraints.maxDeletesPerRequest
        let text: [UInt8] = SavedText.utf8(Array(body.readableBytesView))
        // A carriage return could also be part of a name, and a wrong guess would delete something else.
        guard text.contains(UInt8(ascii: "\n")) || !text.trimmed.contains(UInt8(ascii: "\r")) else {
            return refuse(OperationError(.invalid, "Lines must end with LF or CRLF; write a CR in a name as %0D"))
        }
        let lines = text.split(separator: UInt8(ascii: "\n"), maxSplits: limit)
        for (number, line) in lines.enumerated() {
            guard number < limit || line.allSatisfy({ $0 <= 32 }) else {
                return refuse(OperationError(.tooLarge, "Maximum Bulk Deletes: \(limit) per request"))
            }
            let path = PercentEncoding.decoded(line.trimmed).drop { $0 == UInt8(ascii: "/") }
            guard !path.isEmpty else { continue }
            items.append(BulkDeletion.Item(path: Array(path)))
        }
        let answer = SlowAnswer(self, format)
        let deletion = BulkDeletion(self, account: account)
        // Containers can only go when their objects are gone.
        deletion.run(items.filter { !$0.isContainer }) {
            deletion.run(items.filter(\.isContainer)) { answer.end(deletion.finish()) }
        }
    }
}

/// DELETE with `multipart-manifest=delete`: a static large object with all its segments.
final class ManifestDelete: ObjectRequest {
    /// Manifests that are still to be read.
    private var queue: [ObjectName] = []
    private var seen: Set<ObjectName> = []
    private var segments: [BulkDeletion.Item] = []
    /// They go after what they name, and only if all of that is gone.
    private var manifests: [BulkDeletion.Item] = []
    private var read: ObjectRead?
    private var answer: SlowAnswer?
    /// Of the first manifest, if one was named.
    private var version: VersionID?

    override func run() {
        guard let target = target(), let wanted = wantedVersion(of: target) else { return }
        version = VersionName.decode(wanted.object)?.id
        answer = SlowAnswer(self, (try? AcceptHeader.bestFormat(head.value(of: "accept") ?? [])) ?? .text)
        queue = [ObjectName(account: target.account, container: target.container, object: target.object)]
        next()
    }

    override func disconnected(_ reason: DisconnectReason) {
        super.disconnected(reason)
        read?.end()
        read = nil
        answer = nil
    }

    private func next() {
        guard !isGone else { return }
        guard let name = queue.popLast() else { return delete() }
        guard segments.count <= 10 * gateway.constraints.maxManifestSegments else {
            queue = []
            return add(name, OperationError(.invalid, "Too many segments to delete"))
        }
        reach(name, .read, as: .read(manifests.isEmpty ? version.map { .version($0) } : nil)) { [self] result in
            switch result {
            case .failure(let error): add(name, error)
            case .success(let target):
                let isFirst = manifests.isEmpty
                read(isFirst ? version.map { target.version($0) } ?? target : target, name)
            }
        }
    }

    private func read(_ target: ObjectTarget, _ name: ObjectName) {
        read?.end()
        let read = ObjectRead(loop, target: target, wanted: .body) { [self] in found($0, name) }
        self.read = read
        read.start()
    }

    private func found(_ outcome: ObjectRead.Outcome, _ name: ObjectName) {
        guard let read else { return }
        switch outcome {
        case .notFound: add(name, OperationError(.notFound))
        case .unavailable(let failure):
            log(failure)
            add(name, OperationError(.unavailable))
        case .found(let reply):
            guard let object = live(reply) else { return add(name, OperationError(.notFound)) }
            if let version = object.currentVersion { return self.read(read.target.version(version), name) }
            // What was sent in parts has none that are objects of their own.
            if StoredType(object.contentType).whole?.upload != nil { return add(name, nil) }
            guard object.isStaticManifest else {
                // A segment may be a link to a manifest: what that names is not its own.
                let isSegment = !seen.isEmpty
                return add(name, isSegment ? nil : OperationError(.invalid, "Not an SLO manifest"))
            }
            // A locked version stays, so its segments do too.
            if object.isLocked(bypassing: false, now: loop.timestamps.trustedSeconds) { return add(name, nil) }
            read.gather(reply) { [self] bytes in
                guard let bytes else { return add(name, OperationError(.unavailable)) }
                add(name, take(Array(bytes.readableBytesView), name.account) ? nil : OperationError(.unavailable))
            }
        }
    }

    /// Notes what a manifest names; `false` when it can't be read to its end.
    private func take(_ manifest: [UInt8], _ account: [UInt8]) -> Bool {
        let source = StaticSegments(manifest)
        while true {
            switch source.next() {
            case .end: return true
            case .failed, .wait: return false
            case .segment(let segment):
                guard case .object(let object) = segment.content else { continue }
                let name = ObjectName(account: account, container: object.container, object: object.object)
                guard seen.insert(name).inserted else { continue }
                if object.isManifest { queue.append(name) } else { segments.append(BulkDeletion.Item(name)) }
            }
        }
    }

    /// - Parameter problem: why it could not be read.
    private func add(_ name: ObjectName, _ problem: OperationError?) {
        read?.end()
        read = nil
        var item = BulkDeletion.Item(name)
        item.problem = problem
        if manifests.isEmpty { item.version = version }
        manifests.insert(item, at: 0)
        // The stack does not grow with the number of manifests either.
        loop.afterOthers { [self] in next() }
    }

    private func delete() {
        guard let account else { return }
        let deletion = BulkDeletion(self, account: account)
        // What a manifest names that can't be read would be lost without it.
        let obstacles = manifests.filter { $0.problem.map { $0.kind != .notFound } ?? false }
        guard obstacles.isEmpty else { return deletion.run(obstacles) { [self] in end(deletion) } }
        deletion.run(segments) { [self] in
            guard deletion.report.errors.isEmpty else { return end(deletion) }
            deletion.run(manifests) { [self] in end(deletion) }
        }
    }

    private func end(_ deletion: BulkDeletion) {
        answer?.end(deletion.finish())
        answer = nil
    }
}
