import Access
import Proxy
import StorageWire

/// What the files of archives and of forms have in common.
enum FileUpload {
    /// Admits a file, and begins its object.
    ///
    /// - Parameters:
    ///   - headers: those of the PUT that the file stands for.
    ///   - length: `nil` if it is not known.
    static func open(_ name: ObjectName, _ headers: [MetadataItem], length: Int64?, for request: ProxyRequest)
        async throws -> ObjectWriter
    {
        let metadata = try ObjectMetadata(
            put: headers, object: name.object, now: request.timestamps.datingTicks, constraints: request.constraints)
        let permit = try await request.gate.permit(
            .putObject, on: name, length: length ?? 0, expires: metadata.deleteAt != nil)
        return try await ObjectWriter(
            permit, metadata, length: length, condition: .absence(permit, ifAskedBy: request.head))
    }

    /// What the client is told of a file that was not stored. Unlike in a PUT, a problem with a key becomes 503.
    static func error(for error: any Error, of request: ProxyRequest) -> OperationError {
        guard let error = error as? OperationError, error.problem != nil else { return request.operationError(error) }
        request.log(error.asFailure)
        return error.asOutage
    }
}
