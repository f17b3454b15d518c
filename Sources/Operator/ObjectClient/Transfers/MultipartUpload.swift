import HTTPClient
import S3Protocol

/// A part that the endpoint has accepted.
struct StoredPart: Sendable {
    let etag: String
    /// CRC32C in base64, if the endpoint keeps it.
    let crc: String?
}

extension StoredPart {
    init(_ element: XMLElement) throws {
        self.init(etag: try element.required("ETag"), crc: element.string("ChecksumCRC32C"))
    }
}

/// The requests of one multipart upload. Parts have indexes from 0 here, and numbers from 1 in S3.
struct MultipartUpload: Sendable {
    let client: S3Client
    let target: S3Location
    let id: String

    /// Asks for a checksum of the whole object, which a download can verify whatever its ranges are.
    static let checksumHeaders = [
        HTTPField("x-amz-checksum-algorithm", "CRC32C"), HTTPField("x-amz-checksum-type", "FULL_OBJECT"),
    ]

    static func create(_ target: S3Location, headers: [HTTPField], _ client: S3Client) throws -> MultipartUpload {
        let request = S3Request("POST", target, query: ["uploads": ""], headers: headers)
        let id = try client.document("InitiateMultipartUploadResult", request).required("UploadId")
        return MultipartUpload(client: client, target: target, id: id)
    }

    func request(forPart index: Int) -> S3Request {
        S3Request("PUT", target, query: ["uploadId": id, "partNumber": String(index + 1)])
    }

    /// By index.
    func storedParts() throws -> [Int: StoredPart] {
        var parts: [Int: StoredPart] = [:]
        var request = S3Request("GET", target, query: ["uploadId": id])
        while true {
            let page = try client.document("ListPartsResult", request)
            let known = parts.count
            for row in page.all("Part") {
                guard let number = Int(try row.required("PartNumber")), 1...TransferSettings.maxParts ~= number else {
                    throw S3Failure.malformed("a part has an impossible number")
                }
                parts[number - 1] = try StoredPart(row)
            }
            guard page.string("IsTruncated") == "true", parts.count > known else { return parts }
            request.query["part-number-marker"] = try page.required("NextPartNumberMarker")
        }
    }

    func complete(_ parts: [StoredPart], headers: [HTTPField] = []) throws {
        let request = S3Request("POST", target, query: ["uploadId": id], headers: headers)
        let filled = request.with(document: "CompleteMultipartUpload") { xml in
            for (index, part) in parts.enumerated() {
                xml.add("Part") { element in
                    element.add("PartNumber", index + 1)
                    element.add("ETag", Array(part.etag.utf8))
                    if let crc = part.crc { element.add("ChecksumCRC32C", Array(crc.utf8)) }
                }
            }
        }
        _ = try client.document("CompleteMultipartUploadResult", filled)
    }

    /// For uploads that cannot be resumed: a failure leaves no parts behind.
    func completeOrAbort(headers: [HTTPField] = [], _ sendParts: () throws -> [StoredPart]) throws {
        do { try complete(sendParts(), headers: headers) } catch {
            abort()
            throw error
        }
    }

    /// One attempt, whose failure would only hide the error that led here.
    func abort() { _ = try? client.sendOnce(S3Request("DELETE", target, query: ["uploadId": id])) }
}
