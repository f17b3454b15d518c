import Access
import HTTPServer
import Proxy
import S3Protocol
import StorageWire

/// The multipart upload that a request names, which has been neither completed nor aborted.
struct OpenUpload {
    let id: [UInt8]
    /// Holds the metadata of the object that it will become.
    let head: ObjectHead
    /// The time that lifecycle rules count from.
    let begun: Timestamp
    private let permit: ObjectPermit

    var stored: MultipartUpload { permit.multipartUpload(id) }

    /// Fails with `NoSuchUpload` if there is none.
    static func require(_ permit: ObjectPermit) async throws -> OpenUpload {
        guard let upload = try await find(permit) else { throw missing(permit.request) }
        return upload
    }

    /// `nil` if there is none, although the id is valid. Fails if the upload belongs to somebody else.
    static func find(_ permit: ObjectPermit) async throws -> OpenUpload? {
        let id = id(in: permit.request)
        guard UploadName.isID(id) else { throw missing(permit.request) }
        let found = try await permit.multipartUpload(id).find()
        try permit.request.checkConnected()
        guard let found else { return nil }
        guard permit.isOwner || belongs(found.head, to: permit.request.requester) else { throw S3Error(.accessDenied) }
        return OpenUpload(id: id, head: found.head, begun: found.reply.timestamp, permit: permit)
    }

    static func id(in request: ProxyRequest) -> [UInt8] { Array(request.s3.parameters.value(of: "uploadId") ?? []) }

    static func missing(_ request: ProxyRequest) -> S3Error {
        S3Error(.noSuchUpload, details: [S3Error.Detail("UploadId", id(in: request))])
    }

    /// The name that is stored with an upload. All anonymous requesters share one.
    static func initiator(_ requester: Requester) -> [UInt8] { requester.identity?.user ?? [UInt8(ascii: "-")] }

    /// The right to write to a bucket does not extend to other users' uploads.
    private static func belongs(_ upload: ObjectHead, to requester: Requester) -> Bool {
        // Earlier releases stored only the account.
        let isInitiator =
            upload.item(S3Item.initiator).map { $0 == initiator(requester) } ?? (requester.home == upload.owner)
        return isInitiator || requester.canonicalIDs?.contains(upload.owner) ?? false
    }

    // MARK: Parts

    /// One row for each part that has been uploaded, in order.
    ///
    /// - Parameter isBetter: whether the first of two attempts to upload a part is the one that counts.
    func listParts(after number: Int = 0, limit: Int? = nil, by isBetter: (TableRow, TableRow) -> Bool)
        async throws -> [TableRow]
    {
        let rows = try await stored.parts.list(after: number, limit: limit, by: isBetter)
        try permit.request.checkConnected()
        return rows
    }

    /// A name for a new part, in the storage class that the upload was created with.
    func newPartName(_ number: Int) throws(S3Error) -> [UInt8] {
        let policy = head.storedType.policy
        guard policy.map(permit.request.cluster.takesObjects) ?? true else {
            throw S3Error(.invalidStorageClass, "The storage class of this upload has been removed.")
        }
        return UploadName.part(number, of: id, in: policy, attempt: permit.request.timestamps.next())
    }

    /// Refuses an upload that began without encryption before its project required it. Its parts stay.
    func checkRequiredEncryption() throws(S3Error) {
        guard head.item(S3Item.encryption) == nil, permit.requiredEncryption != nil
        else { return }
        throw S3Error(.invalidRequest, "This upload is not encrypted, as its project now requires. Start a new one.")
    }

    /// Parts have the encryption that the upload was created with. With SSE-C, each request has to bring the key.
    func partEncryption(requested: Encryption?) throws(S3Error) -> Encryption? {
        try checkRequiredEncryption()
        guard let lock = head.bodyLock else {
            guard requested == nil else { throw S3Error(.wrongKey) }
            return nil
        }
        guard case .customer = lock.method else {
            if case .customer? = requested { throw S3Error(.wrongKey) }
            return lock.method
        }
        guard case .customer(let key?)? = requested else { throw S3Error(.needsKey) }
        do throws(EncryptionProblem) { _ = try lock.open(key, nil) } catch { throw S3Error(error) }
        return .customer(key)
    }
}
