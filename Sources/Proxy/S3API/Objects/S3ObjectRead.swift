import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// GetObject and HeadObject.
enum S3ObjectRead {
    /// How often the version `null` is looked for again; see `ObjectPermit.relocateNullVersion`.
    private static let maxRelocations = 3

    static func get(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        try await respond(with: open(permit, options(of: request)))
    }

    /// Opens the object, or fails with the reason why there is none.
    @inline(__always)
    static func open(_ permit: ObjectPermit, _ options: ReadOptions) async throws -> OpenObject {
        do {
            guard permit.version == nil else { return try await openVersion(permit, options) }
            guard let object = try await permit.open(options) else { throw try await absence(permit, isMarker: false) }
            return object
        } catch is NoSuchPart {
            throw S3Error(.invalidPartNumber)
        }
    }

    /// The version `null` can move from its key to the other versions at any time, and leaves a pointer then.
    @inline(never)
    private static func openVersion(_ permit: ObjectPermit, _ options: ReadOptions) async throws -> OpenObject {
        let request = permit.request
        var isMarker = false
        var options = options
        options.accepts = { head, _ in
            guard permit.version == .unversioned else {
                isMarker = head.isDeleteMarker
                return !isMarker
            }
            request.versionID = Array("null".utf8)
            return head.currentVersion == nil
        }
        for relocations in 0... {
            if case .version(let id)? = permit.version { request.versionID = id.text }
            if let object = try await permit.open(options) { return object }
            guard !isMarker, permit.namesNullVersion, relocations < maxRelocations,
                try await permit.relocateNullVersion()
            else { break }
        }
        throw try await absence(permit, isMarker: isMarker)
    }

    static func respond(with object: OpenObject) async throws -> ProxyResponse {
        let request = object.request
        switch object.select() {
        case .content(let content):
            return try await object.send(content, S3ObjectHeaders.of(object, contentType: content.contentType))
        case .notModified: return ProxyResponse(.notModified, S3ObjectHeaders.ofUnchanged(object))
        case .preconditionFailed: throw S3Error(.preconditionFailed)
        case .noSuchPart: throw S3Error(.invalidPartNumber)
        case .unsatisfiableRange:
            throw S3Error(
                .invalidRange,
                details: [
                    S3Error.Detail("RangeRequested", request.head.value(of: "range") ?? []),
                    S3Error.Detail("ActualObjectSize", "\(object.view.size ?? 0)".utf8),
                ])
        }
    }

    static func options(of request: ProxyRequest) throws(S3Error) -> ReadOptions {
        let (call, head) = (request.s3, request.head)
        var options = ReadOptions(of: request)
        options.isSubjectOfResponse = true
        if !call.parameters.isEmpty {
            if request.identity == nil, request.bucket?.dialect.isMinIO != true,
                S3ObjectHeaders.overrides.contains(where: { call.parameters.contains($0.parameter) })
            {
                throw S3Error(
                    .invalidRequest, "Request specific response headers cannot be used for anonymous GET requests.")
            }
            if call.parameters.contains("partNumber") {
                _ = try call.partNumber
                guard !head.contains(.range) else {
                    throw S3Error(.invalidRequest, "Cannot specify both Range header and partNumber query parameter")
                }
            }
            let isStored = S3StoredVersion.isWanted(by: request)
            (options.wantsLink, options.keepsPointer) = (isStored, isStored)
            options.partNumber = isStored ? nil : call.parameters.value(of: "partNumber")
        }
        guard call.headerGroups.hasEncryption else { return options }
        guard head.first("x-amz-server-side-encryption") == nil else {
            throw S3Error(.invalidArgument, "x-amz-server-side-encryption header is not supported for this operation.")
        }
        if case .customer(let key)? = try Encryption(head) { options.customerKey = key }
        return options
    }

    /// The error for a key or a version that has no object.
    private static func absence(_ permit: ObjectPermit, isMarker: Bool) async throws -> S3Error {
        let request = permit.request
        guard try await permit.mayLearnOfAbsence() else { return S3Error(.accessDenied) }
        if isMarker {
            request.s3.errorHeaders = [("x-amz-delete-marker", "true"), ("Allow", "DELETE")]
            return S3Error(.methodNotAllowed)
        }
        if let version = permit.version {
            request.versionID = nil
            let name = request.s3.sourceVersion?.name.text ?? version.text
            return S3Error(.noSuchVersion, details: [S3Error.Detail("VersionId", name)])
        }
        // Tells an object that was deleted from one that never was.
        let marker =
            permit.bucket.hasVersions
            ? try await permit.newestVersionRow().flatMap { $0.isDeleteMarker ? $0 : nil } : nil
        request.versionID = marker.flatMap { VersionName.decode($0.name)?.id.text }
        request.s3.errorHeaders = [("x-amz-delete-marker", marker == nil ? "false" : "true")]
        return S3Error(.noSuchKey, details: [S3Error.Detail("Key", permit.key)])
    }
}

extension S3Call {
    static let maxParts = 10_000

    var partNumber: Int {
        get throws(S3Error) {
            guard let number = parameters.value(of: "partNumber")?.decimal, 1...UInt64(Self.maxParts) ~= number else {
                throw S3Error(
                    .invalidArgument, "Part number must be an integer between 1 and \(Self.maxParts), inclusive",
                    details: [
                        S3Error.Detail("ArgumentName", "partNumber".utf8),
                        S3Error.Detail("ArgumentValue", parameters.value(of: "partNumber") ?? []),
                    ])
            }
            return Int(number)
        }
    }
}
