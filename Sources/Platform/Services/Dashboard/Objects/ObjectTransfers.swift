import HTTPClient
import HTTPServer
import JSON
import PlatformKit
import S3Protocol

/// Streams objects between the browser and the store. Large ones go up as S3 multipart uploads.
struct ObjectTransfers {
    private let page: Page
    private let bucket, key: String

    private var request: WebRequest { page.request }
    private var s3Path: String { "s3:" + ObjectBrowser.encoded(bucket, key) }
    private var path: String { get throws { try ObjectBrowser(page: page).path(bucket, key) } }

    init(page: Page) throws {
        self.page = page
        (bucket, key) = (page.request.query["id"] ?? "").splitAtFirstSlash
        guard !bucket.isEmpty, !key.isEmpty else { throw Fault.invalid("Name a bucket and an object.") }
    }

    /// An object, one of its versions, or a folder.
    static func download(_ page: Page) throws -> WebResponse {
        let id = page.request.query["id"] ?? ""
        guard id.utf8.last == UInt8(ascii: "/"), page.request.query["version"] == nil else {
            return try ObjectTransfers(page: page).download()
        }
        let (bucket, prefix) = id.splitAtFirstSlash
        return try FolderDownload(page: page, bucket: bucket, prefix: prefix).respond()
    }

    private func download() throws -> WebResponse {
        let parameter = page.session.hasOnlyS3 ? "versionId" : "version-id"
        let version = request.query["version"].map { "?\(parameter)=\(RequestTarget.encoded($0))" } ?? ""
        var headers: APIClient.Headers = []
        if let range = request.head.string("range"), !range.contains(",") {
            headers = [("Range", range)] + (request.head.string("if-range").map { [("If-Range", $0)] } ?? [])
        }
        let stream = try page.api.open(try path + version, headers: headers)
        let name = key.utf8.split(separator: UInt8(ascii: "/")).last.map { String(decoding: $0, as: UTF8.self) }
        var response = WebResponse.attachment(name ?? "object")
        // With any other type, a page could load the object as a script or a style sheet.
        if let type = stream.head.header("content-type"), ObjectBrowser.mediaTypes.contains(type) {
            response.type = type
        }
        response.status = UInt16(clamping: stream.head.status)
        for name in ["Content-Range", "Accept-Ranges", "Last-Modified"] {
            if let value = stream.head.header(name) { response.headers.append((name, value)) }
        }
        response.stream = (stream.head.header("content-length").flatMap { Int64($0) }, stream.next)
        return response
    }

    /// A whole object, or one part of a multipart upload.
    func upload() throws -> WebResponse {
        let response: HTTPClientResponse
        if let upload = request.query["upload"] {
            let part = RequestTarget.encoded(request.query["part"] ?? "")
            response = try page.api.upload(
                to: "\(s3Path)?partNumber=\(part)&uploadId=\(RequestTarget.encoded(upload))", headers: [])
        } else {
            response = try page.api.upload(to: try path, headers: typeHeader)
        }
        return .json(["etag": JSONValue(response.header("etag"))])
    }

    /// Begins a multipart upload, completes it with the form's ETags, or aborts it.
    func changeMultipartUpload() throws -> WebResponse {
        let path = "\(s3Path)?uploadId=\(RequestTarget.encoded(request.query["upload"] ?? ""))"
        switch request.query["step"] {
        case "begin":
            let body = S3ResponseBody(try page.api.send("POST", s3Path + "?uploads", headers: typeHeader).body)
            return .json([
                "upload": JSONValue(body.root?.string("UploadId")),
                "created_key": .bool(page.api.hasCreatedKey),
            ])
        case "complete":
            let tags = (request.form["etags"] ?? "").split(separator: ",").map { $0.filter(\.isHexDigit) }
            let parts = String(
                decoding: StoredPart.completion(of: tags.map { StoredPart(etag: String($0)) }), as: UTF8.self)
            let body = S3ResponseBody(try page.api.send("POST", path, body: .string(parts)).body)
            guard body.result("CompleteMultipartUploadResult") != nil else {
                throw Fault(503, body.errorMessage ?? "The upload could not be completed.")
            }
        case "abort": try page.api.json("DELETE", path)
        default: throw Fault.invalid("The step is begin, complete or abort.")
        }
        return .json([:])
    }

    private var typeHeader: APIClient.Headers { request.query["type"].map { [("Content-Type", $0)] } ?? [] }
}
