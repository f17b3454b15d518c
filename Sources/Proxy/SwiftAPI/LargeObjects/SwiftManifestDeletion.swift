import Access
import HTTPServer
import NIOCore
import Proxy
import StorageWire

/// DELETE with `multipart-manifest=delete`: a static large object with all its segments.
enum SwiftManifestDeletion {
    private typealias Item = BulkDeletion.Item

    static func delete(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let format = (try? AcceptHeader.bestFormat(request.head.value(of: "accept") ?? [])) ?? .text
        let response = SlowResponse(request, format)
        let (segments, manifests) = try await collect(request, permit)
        let deletion = BulkDeletion(request, account: permit.target.account)
        // The segments of an unreadable manifest could never be found again without it.
        let obstacles = manifests.filter { $0.problem.map { $0.kind != .notFound } ?? false }
        if obstacles.isEmpty {
            await deletion.run(segments)
            if deletion.report.errors.isEmpty { await deletion.run(manifests) }
        } else {
            await deletion.run(obstacles)
        }
        return response.finish(deletion.finish())
    }

    /// Reads the manifest and those nested in it. The innermost come first in the result.
    private static func collect(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> (
        segments: [Item], manifests: [Item]
    ) {
        var (segments, manifests) = ([Item](), [Item]())
        var (unread, seen) = ([permit.name], Set<ObjectName>())
        while let name = unread.popLast() {
            var item = Item(name)
            if manifests.isEmpty, case .version(let id)? = permit.version { item.version = id }
            guard segments.count <= 10 * request.constraints.maxManifestSegments else {
                item.problem = OperationError(.invalid, "Too many segments to delete")
                manifests.append(item)
                break
            }
            do {
                let reader = try await request.gate.permit(
                    .getObject, on: name, version: item.version.map { .version($0) })
                for object in try await readManifest(reader)?.segments ?? [] {
                    let segment = ObjectName(account: name.account, container: object.container, object: object.object)
                    guard seen.insert(segment).inserted else { continue }
                    if object.isManifest { unread.append(segment) } else { segments.append(Item(segment)) }
                }
            } catch {
                // A segment may be a symlink to a manifest. Only the symlink is deleted then.
                let problem = request.operationError(error)
                if manifests.isEmpty || problem != notAManifest { item.problem = problem }
            }
            manifests.append(item)
            await request.yield()
            try request.checkConnected()
        }
        return (segments, manifests.reversed())
    }

    private static let notAManifest = OperationError(.invalid, "Not an SLO manifest")

    /// `nil` for a large object without segments to delete.
    private static func readManifest(_ permit: ObjectPermit) async throws -> (
        text: ByteBuffer, segments: [SegmentObject]
    )? {
        var options = ReadOptions(of: permit.request)
        (options.wantsLink, options.wantsNewest) = (true, false)
        let found: FoundObject?
        do { found = try await permit.find(options) } catch let error as OperationError where error.kind == .notFound {
            found = nil
        }
        guard let object = found else { throw OperationError(.notFound, "SLO manifest not found") }
        // The parts of a multipart upload are deleted with their object.
        guard object.head.upload == nil else { return nil }
        guard object.head.isStaticManifest else { throw notAManifest }
        // A locked version stays, so its segments do too.
        guard !object.head.isLocked(bypassing: false, now: permit.request.timestamps.trustedSeconds) else { return nil }
        let text = try await object.readManifest()
        guard let segments = LeftSegments.objects(in: Array(text.readableBytesView)) else {
            throw OperationError(StorageFailure(.corrupt, "a manifest can't be read"))
        }
        let isShared = Set(segments.map(\.container)).contains(where: object.head.sharesSegments)
        return isShared ? nil : (text, segments)
    }

    // MARK: With `async=yes`

    /// Deletes the manifest, and leaves its segments to the reaper.
    static func deleteLater(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        if let (text, segments) = try await readManifest(permit), try await admitDeletion(of: segments, permit) {
            // From here on the client's leaving changes nothing: a manifest must not outlast its segments.
            try await permit.queueSegments(of: text)
        }
        let outcome =
            if case .version(let id)? = permit.version {
                try await permit.deletion.run(version: id)
            } else {
                try await permit.deletion.run()
            }
        return try SwiftObjectDeletion.response(to: request, for: outcome)
    }

    /// Fails unless the reaper can delete all of them, and the requester may. False if there are none left.
    private static func admitDeletion(of segments: [SegmentObject], _ permit: ObjectPermit) async throws -> Bool {
        guard let first = segments.first else { return false }
        var containers: [[UInt8]] = []
        for segment in segments where !containers.contains(segment.container) { containers.append(segment.container) }
        guard containers.count == 1 else {
            let names = containers.map { "\"\(String(decoding: PercentEncoding.encoded($0), as: UTF8.self))\"" }
            throw OperationError(
                .invalid, "All segments must be in one container. Found segments in " + names.joined(separator: ", "))
        }
        guard !segments.contains(where: \.isManifest) else {
            throw OperationError(.invalid, "No segments may be large objects.")
        }
        // Clients may not name parts or versions, but a synced manifest could.
        guard !segments.contains(where: { $0.object.contains(0) }) else {
            throw OperationError(.preconditionFailed, "Invalid UTF8 or contains NULL")
        }
        let gate = permit.request.gate
        let name = ObjectName(account: permit.target.account, container: first.container, object: first.object)
        do {
            let bucket = try await gate.permit(.deleteObject, on: name).bucket
            // ACLs cover the whole container, but a policy can deny the deletion of any one segment.
            try await gate.refuseIfDenied(.deleteObject, onKeys: segments.dropFirst().map(\.object), in: bucket)
            return true
        } catch let error as OperationError where error.kind == .notFound {
            // They have gone with their container.
            return false
        }
    }
}
