import Access
import HTTPServer
import NIOCore
import Proxy
import StorageWire
import Tar

/// PUT with `extract-archive`: each file in a tar archive becomes an object below the path, with its own permit.
///
/// A plain archive is extracted while it arrives, and a compressed one after its checksum, which comes last, has been
/// verified. Small files are stored many at a time, and larger ones are streamed.
enum SwiftArchiveUpload {
    /// How many files begin before other connections have their turn.
    private static let filesPerTurn = 32

    static func run(_ request: ProxyRequest) async throws -> ProxyResponse {
        // Nobody may write anything without a token, and many files are much work.
        guard let account = request.endpoint.account, request.identity != nil else {
            throw OperationError(.unauthenticated)
        }
        guard let format = ArchiveFormat(request.swift.parameters.value(of: "extract-archive") ?? []) else {
            throw OperationError(.invalid, "Unsupported archive format")
        }
        let head = request.head
        let uploads = BulkUpload(request, account: account)
        let response = SlowResponse(request, (try? AcceptHeader.bestFormat(head.value(of: "accept") ?? [])) ?? .text)
        let spool = format == .tar ? nil : try SpooledBody(request)
        var failure: OperationError?
        do {
            guard head.isChunked || head.contentLength != nil else { throw OperationError(.lengthRequired) }
            if let spool { try await verify(request, format, keepingIn: spool) }
            let archive = ArchiveBody(request, format) {
                if let spool { try await spool.nextChunk() } else { try await request.nextChunk() }
            }
            try await extract(archive, to: uploads, request)
        } catch let problem as TarProblem {
            let cause = problem == .damaged ? "the compressed data is damaged" : problem.rawValue
            failure = OperationError(.invalid, "Invalid Tar File: \(cause)")
        } catch let error as OperationError where error.cause == nil {
            failure = error
        } catch {
            await spool?.discard()
            throw error
        }
        await spool?.discard()
        return response.finish(try await uploads.finish(failure))
    }

    /// Reads the whole archive without storing a file. Throws `TarProblem` if it is damaged.
    private static func verify(_ request: ProxyRequest, _ format: ArchiveFormat, keepingIn spool: SpooledBody)
        async throws
    {
        var names: [ObjectName] = []
        let archive = ArchiveBody(request, format) {
            guard let chunk = try await request.nextChunk() else { return nil }
            try await spool.append(chunk) { length in
                do {
                    try await admit(length, in: spool, forAnyOf: &names, request)
                } catch let error as OperationError where error.cause != .disconnect {
                    throw request.operationError(error)
                }
            }
            return chunk
        }
        while let file = try await archive.nextFile() {
            guard names.count < request.constraints.maxFailedExtractions,
                let name = name(of: file.name, below: request.endpoint), (try? name.check(request.constraints)) != nil
            else { continue }
            names.append(name)
        }
    }

    /// The spool takes space in the store, so it is only for clients that may store a file or create a container, and
    /// within their quotas.
    ///
    /// - Parameter names: loses those that are refused, except the last.
    private static func admit(
        _ length: UInt64, in spool: SpooledBody, forAnyOf names: inout [ObjectName], _ request: ProxyRequest
    ) async throws {
        while let name = names.first {
            do {
                return try await request.gate.permit(.putObject, on: name).checkRoom(for: length)
            } catch let error as OperationError where error.kind == .forbidden || error.kind == .notFound {
                if names.count == 1 { break }
            } catch let error as OperationError where error.cause == .bucketRule && names.count > 1 {}
            try request.checkConnected()
            names.removeFirst()
        }
        let account = request.endpoint.account ?? []
        let container = names.first?.container ?? request.endpoint.container ?? Array("archive".utf8)
        _ = try await request.gate.permit(.createBucket, onBucket: container, in: account)
        try await spool.checkRoom(in: account)
    }

    private static func extract(_ archive: ArchiveBody, to uploads: BulkUpload, _ request: ProxyRequest) async throws {
        let common = commonHeaders(request.head)
        var count = 0
        while !uploads.hasGivenUp, let file = try await archive.nextFile(), !uploads.hasGivenUp {
            if let name = name(of: file.name, below: request.endpoint) {
                let headers = common.filter { item in !file.headers.contains { $0.name == item.name } } + file.headers
                try await add(file, of: archive, as: name, headers, to: uploads, request)
            }
            count += 1
            if count.isMultiple(of: filesPerTurn) { await request.yield() }
            try request.checkConnected()
        }
        // Some clients read the response only when they have sent all that follows the archive.
        while !uploads.hasGivenUp, try await request.nextChunk() != nil {}
    }

    private static func add(
        _ file: TarReader.File, of archive: ArchiveBody, as name: ObjectName, _ headers: [MetadataItem],
        to uploads: BulkUpload, _ request: ProxyRequest
    ) async throws {
        do { try check(file, name, request.constraints) } catch { return uploads.fail(name, error) }
        if let target = file.linkTarget {
            guard let source = self.name(of: target, below: request.endpoint),
                (try? source.check(request.constraints)) != nil
            else { return uploads.fail(name, OperationError(.notFound)) }
            // Tar writes a file that is named twice as a link to itself.
            guard source != name, try await uploads.waitForRoom(for: name, length: .max, after: source) else { return }
            return await uploads.copy(source, to: name, headers)
        }
        guard try await uploads.waitForRoom(for: name, length: file.size) else { return }
        guard file.size <= Int64(request.limits.inlineBody) else {
            return try await uploads.stream(name, headers, length: file.size, archive.nextBytes)
        }
        let content = try await archive.readContent(length: Int(file.size))
        if !uploads.hasGivenUp { await uploads.store(name, headers, content) }
    }

    private static func check(_ file: TarReader.File, _ name: ObjectName, _ constraints: Constraints) throws {
        try name.check(constraints)
        try file.headers.checkFields()
        guard file.size <= Int64(clamping: constraints.maxFileSize) else { throw OperationError(.tooLarge) }
        guard !file.isSparse else { throw OperationError(.checksumMismatch) }
    }

    /// The request's headers that every object gets.
    private static func commonHeaders(_ head: RequestHead) -> [MetadataItem] {
        var headers: [MetadataItem] = []
        head.forEachField { name, value in
            let isWanted =
                name.hasPrefixIgnoringCase(MetadataTarget.object.prefix) || name.equalsIgnoringCase("X-Delete-At")
                || name.equalsIgnoringCase("X-Delete-After")
            if isWanted { headers.append(MetadataItem(name: MetadataName.canonical(name), value: Array(value))) }
        }
        return headers
    }

    /// Below an account the top folders are the containers, so a file outside any folder has no name.
    private static func name(of member: [UInt8], below endpoint: GatewayEndpoint) -> ObjectName? {
        let slash = UInt8(ascii: "/")
        var path = (member.starts(with: Array("./".utf8)) ? member.dropFirst(2) : member[...]).drop { $0 == slash }
        if var base = endpoint.container {
            if let prefix = endpoint.object { base += [slash] + prefix }
            path = base[...(base.lastIndex { $0 != slash } ?? 0)] + [slash] + path
        }
        let parts = path.split(separator: slash, maxSplits: 1, omittingEmptySubsequences: false)
        guard let account = endpoint.account, parts.count == 2, !parts[1].isEmpty else { return nil }
        return ObjectName(account: account, container: Array(parts[0]), object: Array(parts[1]))
    }
}
