import Access
import Daemon
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// PostObject: a browser's form with a file. A signed policy in it says what the form may do in the signer's name.
enum S3FormUpload {
    static func post(_ request: ProxyRequest, _ pending: PendingPermit) async throws -> ProxyResponse {
        let (gate, bucket) = (request.gate, pending.bucket)
        var body = try S3FormBody(of: request)
        let form = try await body.readFields()
        let policy = try verify(form, request)
        try gate.requirePayer(of: bucket)
        let key = try bucket.dialect.requireKey(Self.key(of: form, request))
        let name = ObjectName(account: bucket.head.account, container: bucket.head.container, object: key)
        let fields = try headerFields(of: form, defaultType: bucket.dialect.isMinIO ? contentType(of: key) : nil)
        request.s3.fields = fields
        if let owner = form.value(of: "x-amz-expected-bucket-owner"), !owner.isEmpty, owner != name.account {
            throw S3Error(.accessDenied)
        }
        var metadata = try metadata(of: form, fields, in: bucket, request)
        let file = try S3FormFile(fields: fields, lengths: policy?.lengths)

        // The bucket was looked up before the fields came, which may have taken long.
        try await gate.confirmUnchanged()
        let permit = try await gate.permit(
            .putObject, on: name, with: S3NewObject.actions(of: request, in: bucket), length: 0)
        let encryption = try Encryption.requested(by: fields, permit) ?? permit.plan.encryption
        let plan = permit.plan.encrypting(with: encryption).creating(.post)
        let list = try RequestedACL(request, bucket: bucket.head)
            .inFields(fields, canned: form.value(of: "acl"), owner: name.account, bucketOwner: name.account)
        if let list { metadata.items.set(MetadataItem(name: S3Item.accessControlList, value: list.stored)) }
        for item in try S3NewObject.locks(fields, permit) { metadata.items.set(item) }

        let condition = WriteCondition.absence(permit, ifAskedBy: fields)
        let writer = try await ObjectWriter(
            permit, plan: plan, metadata, length: nil, condition: condition, filter: file)
        try await body.readFile(into: writer)
        let stored = try await writer.finish()
        request.gateway.metrics.bytesIn.add(UInt64(clamping: stored.size))
        request.versionID = stored.version?.text
        return response(to: form, name, etag: Preconditions.quoted(ByteText.hex(stored.etag)), file.checksum, request)
    }

    /// Makes the form's signer the requester, and checks the form against its policy. `nil` if it is not signed.
    private static func verify(_ form: PostForm, _ request: ProxyRequest) throws(S3Error) -> PostPolicy? {
        guard let signature = try form.signature() else { return nil }
        do {
            let token = form.value(of: "x-amz-security-token")
            let signer = try Requester(verifying: signature, token: token, from: request.exchange, request.gateway)
            request.gate.identify(as: signer)
        } catch {
            request.s3.failedSignIn = error.signIn
            throw error.error
        }
        let policy = try form.policy()
        try policy.check(form, bucket: request.s3.address.bucket ?? [], now: request.gateway.now())
        return policy
    }

    private static func key(of form: PostForm, _ request: ProxyRequest) throws(S3Error) -> [UInt8] {
        guard let key = form.value(of: "key"), !key.isEmpty else {
            throw S3Error(.invalidArgument, "Bucket POST must contain a field named 'key'.")
        }
        guard key.count <= request.constraints.maxObjectNameLength, key.isUTF8, !key.contains(0) else {
            throw S3Error(.keyTooLongError)
        }
        return key
    }

    /// MinIO goes by the key's extension, and not by the type of the form's file.
    private static func contentType(of key: [UInt8]) -> [UInt8] {
        let suffix = key.lastIndex(of: UInt8(ascii: ".")).map { key[($0 + 1)...].map(ASCII.lower) } ?? []
        return Array(
            (MediaTypes.byExtension[String(decoding: suffix, as: UTF8.self)] ?? "application/octet-stream").utf8)
    }

    /// The fields that stand for the headers of PutObject.
    private static func headerFields(of form: PostForm, defaultType: [UInt8]?) throws(S3Error) -> [MetadataItem] {
        var fields = form.fields.filter { !$0.value.isEmpty || $0.name.hasPrefixIgnoringCase("x-amz-meta-") }
            .map { MetadataItem(name: $0.name, value: $0.value) }
        if let defaultType, form.value(of: "content-type")?.isEmpty ?? true {
            fields.append(MetadataItem(name: Array("Content-Type".utf8), value: defaultType))
        }
        guard (try? fields.checkFields()) != nil else { throw S3Error(.invalidArgument) }
        try S3Inputs.check(fields, of: .other)
        return fields
    }

    /// Also shows the tags to the conditions of policies.
    private static func metadata(
        of form: PostForm, _ fields: [MetadataItem], in bucket: ContainerFacts, _ request: ProxyRequest
    ) throws(S3Error) -> ObjectMetadata {
        var metadata = try ObjectMetadata(s3: fields, in: bucket, request.cluster)
        // Invalid fields are refused before the permit, which may archive the present object.
        _ = try Encryption(fields)
        if let text = form.value(of: "tagging") {
            let tags = try TagSet(try XMLElement.parse(text), most: TagSet.mostOfObject)
            if !tags.tags.isEmpty { metadata.items.set(MetadataItem(name: S3Item.tags, value: tags.query)) }
        }
        if let tags = metadata.items.first(where: { $0.name == S3Item.tags }) {
            request.s3.newTags = try TagSet(query: tags.value)
        }
        return metadata
    }

    // MARK: The response

    private static func response(
        to form: PostForm, _ name: ObjectName, etag: [UInt8], _ checksum: ObjectChecksum?, _ request: ProxyRequest
    ) -> ProxyResponse {
        var headers = request.headers()
        if let redirect = redirect(of: form, name, etag: etag) {
            headers.append("Location", bytes: redirect)
            return ProxyResponse(.seeOther, headers)
        }
        let location = request.url(ofBucket: name.container, key: name.object)
        headers.append("ETag", bytes: etag)
        headers.append("Location", bytes: location)
        checksum?.add(to: &headers)
        let status = form.value(of: "success_action_status")?.decimal
        guard status == 201 else { return ProxyResponse(status == 200 ? .ok : .noContent, headers) }
        var xml = XMLWriter("PostResponse", hasNamespace: false)
        xml.add("Location", location)
        xml.add("Bucket", name.container)
        xml.add("Key", name.object)
        xml.add("ETag", etag)
        headers.append("Content-Type", "application/xml")
        return ProxyResponse(.created, headers, body: xml.finish())
    }

    /// The URL that the form sends the browser to, with the new object in its query.
    private static func redirect(of form: PostForm, _ name: ObjectName, etag: [UInt8]) -> [UInt8]? {
        guard var url = form.value(of: "success_action_redirect") ?? form.value(of: "redirect"),
            url.hasPrefixIgnoringCase("http://") || url.hasPrefixIgnoringCase("https://"),
            url.allSatisfy({ $0 > 32 && $0 != 127 })
        else { return nil }
        url.append(UInt8(ascii: url.contains(UInt8(ascii: "?")) ? "&" : "?"))
        for (prefix, value) in [("bucket=", name.container), ("&key=", name.object), ("&etag=", etag)] {
            url += Array(prefix.utf8) + PercentEncoding.encoded(value)
        }
        return url
    }
}
