import Access
import HTTPServer
import NIOCore
import Proxy
import StorageWire

/// PUT with `multipart-manifest=put`: makes a static large object of existing objects.
enum SwiftManifests {
    static func put(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let head = request.head
        let manifest = try await readManifest(request, permit)
        let metadata = try ObjectMetadata(
            put: head, object: permit.key, now: request.timestamps.datingTicks, constraints: request.constraints,
            isManifest: true)
        let write = ManifestWrite(
            permit: permit, metadata: metadata, expectedETag: head.value(of: "etag").map { Preconditions.unquoted($0) },
            condition: try SwiftObjectWrite.condition(of: request, permit))
        let format = (try? AcceptHeader.bestFormat(head.value(of: "accept") ?? [])) ?? .text

        if request.swift.parameters.value(of: "heartbeat")?.isTrueValue ?? false {
            let response = SlowResponse(request, format, begins: true)
            return response.finish(await report(running: write, manifest))
        }
        do {
            let (etag, timestamp) = try await write.run(manifest)
            return ProxyResponse(.created, SwiftObjectWrite.headers(etag: etag, timestamp, request))
        } catch let invalid as InvalidSegments {
            return request.response(.badRequest, contentType: format.contentType, body: invalid.report.render(format))
        }
    }

    private static func readManifest(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ManifestRequest {
        guard !request.head.contains(.copyFrom) else {
            throw OperationError(.methodNotAllowed, "Multipart Manifest PUTs cannot be COPY requests")
        }
        guard request.head.isChunked || request.head.contentLength != nil else {
            throw OperationError(.lengthRequired, "Missing Content-Length header.")
        }
        let limit = request.constraints.maxManifestSize
        let body = try await request.readBody(
            limit: limit, tooLong: OperationError(.tooLarge, "Manifest File > \(limit) bytes"))
        return try ManifestRequest(
            parsing: Array(body.readableBytesView), own: permit.name,
            maximumSegments: request.constraints.maxManifestSegments)
    }

    /// With a heartbeat the status has been sent already, so every outcome goes into the body.
    private static func report(running write: ManifestWrite, _ manifest: ManifestRequest) async -> BulkReport {
        do {
            let (etag, timestamp) = try await write.run(manifest)
            var report = BulkReport(.upload, status: 201)
            report.lines = [
                ("Etag", String(decoding: etag, as: UTF8.self)),
                ("Last Modified", String(decoding: write.permit.request.date(of: timestamp).header, as: UTF8.self)),
            ]
            return report
        } catch let invalid as InvalidSegments {
            return invalid.report
        } catch {
            let error = write.permit.request.operationError(error)
            var report = BulkReport(.upload, status: error.status)
            report.fail(error)
            return report
        }
    }
}
