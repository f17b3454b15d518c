import Access

extension S3Signature {
    /// Parameters that are part of what is signed; others are not.
    private static let signedParameters = Set(
        [
            "accelerate", "acl", "analytics", "cors", "defaultObjectAcl", "delete", "inventory", "lifecycle",
            "location", "logging", "metrics", "notification", "object-lock", "partNumber", "policy", "replication",
            "requestPayment", "response-cache-control", "response-content-disposition", "response-content-encoding",
            "response-content-language", "response-content-type", "response-expires", "restore", "select",
            "select-type", "storageClass", "tagging", "torrent", "uploadId", "uploads", "versionId", "versioning",
            "versions", "website",
        ].map { Array($0.utf8)[...] })

    /// Whether a signature of version 2 covers a query parameter.
    package static func version2Covers(_ name: StaticString) -> Bool {
        signedParameters.contains { $0.elementsEqual(name) }
    }

    /// Of an `Authorization` header: `AK:base64`
    static func version2(
        _ text: ArraySlice<UInt8>, _ query: QueryFields, _ request: SignableRequest, _ bucketOfHost: [UInt8]?,
        now: UInt64
    ) throws(S3Error) -> S3Signature {
        // Access keys may have colons of their own.
        guard let colon = text.lastIndex(of: UInt8(ascii: ":")), colon > text.startIndex else {
            throw invalidAuthorization(text, "AWS authorization header is invalid. Expected AwsAccessKeyId:signature")
        }
        let date = request.first("date")
        let amazonDate = request.first("x-amz-date")
        guard let time = (amazonDate ?? date).flatMap({ SigningTime($0) }) else { throw SigningTime.invalid }
        try time.check(now: now)
        return S3Signature(
            request, query, bucketOfHost, accessKey: Array(text[..<colon]), signature: Array(text[(colon + 1)...]),
            time: amazonDate == nil ? date ?? [] : [], isPresigned: false)
    }

    /// Of a URL that was signed beforehand.
    static func version2(
        _ query: QueryFields, _ request: SignableRequest, _ bucketOfHost: [UInt8]?, now: UInt64
    ) throws(S3Error) -> S3Signature {
        guard let accessKey = query.first("AWSAccessKeyId"), let signature = query.first("Signature"),
            let expires = query.first("Expires"), !accessKey.isEmpty
        else {
            throw S3Error(
                .accessDenied,
                "Query-string authentication requires the Signature, Expires and AWSAccessKeyId parameters")
        }
        guard let end = UInt64(String(decoding: expires, as: UTF8.self)), end < 1 << 31 else {
            throw S3Error(
                .accessDenied,
                "Invalid date (should be seconds since epoch): \(String(decoding: expires, as: UTF8.self))")
        }
        guard now < end else { throw expired }
        return S3Signature(
            request, query, bucketOfHost, accessKey: accessKey, signature: signature, time: expires[...],
            isPresigned: true)
    }

    private init(
        _ request: SignableRequest, _ query: QueryFields, _ bucketOfHost: [UInt8]?, accessKey: [UInt8],
        signature: [UInt8], time: ArraySlice<UInt8>, isPresigned: Bool
    ) {
        var start = Array(request.bytes[request.method])
        for part in [request.first("content-md5"), request.first("content-type"), time] {
            start.append(10)
            start.append(contentsOf: part ?? [])
        }
        start.append(10)
        Self.append(headers: request, isPresigned ? query : nil, to: &start)
        if let bucketOfHost {
            start.append(UInt8(ascii: "/"))
            start += bucketOfHost
        }
        let path = request.bytes[request.path]
        var normalized = [UInt8]()
        PercentEncoding.append(normalized: path, isPath: true, to: &normalized)
        // A bucket has a slash at its end there, even if it has none in the path.
        if bucketOfHost == nil, path.count > 1, !path.dropFirst().contains(UInt8(ascii: "/")) {
            normalized.append(UInt8(ascii: "/"))
        }
        let parameters = Self.parameters(query)
        // MinIO's clients send `?location=` and sign `?location`.
        let other = normalized[...] == path ? Self.parameters(query, omitsEmptyValues: true) : parameters
        self.init(
            accessKey: accessKey, isPresigned: isPresigned,
            payload: PayloadPromise(optional: request.first("x-amz-content-sha256")), provided: signature,
            stringToSign: start + normalized + parameters,
            receivedStringToSign: normalized[...] == path && other == parameters ? nil : start + path + other)
    }

    /// Appends a line for each name that begins with `x-amz-`. Those of a URL count as headers.
    private static func append(headers request: SignableRequest, _ query: QueryFields?, to text: inout [UInt8]) {
        var lines = [(name: ArraySlice<UInt8>, value: ArraySlice<UInt8>)]()
        for field in request.fields where request.bytes[field.name].starts(with: "x-amz-") {
            lines.append((request.bytes[field.name], request.bytes[field.value]))
        }
        for field in query?.fields ?? [] {
            // However it is spelled: as it is understood later.
            let name = PercentEncoding.decoded(field.name).lowercased[...]
            guard name.starts(with: "x-amz-") else { continue }
            let value = PercentEncoding.decoded(field.value ?? [])
            // With a line end in it one parameter would pass for several headers.
            lines.append(
                (
                    name.contains(10) || name.contains(UInt8(ascii: ":")) ? field.name : name,
                    value.contains(10) ? field.value ?? [] : value[...]
                ))
        }
        var last: ArraySlice<UInt8>?
        // The sort is stable, so that what is repeated stays in its order.
        for line in lines.sorted(by: { $0.name.lexicographicallyPrecedes($1.name) }) {
            if line.name == last {
                text[text.count - 1] = UInt8(ascii: ",")
            } else {
                text.append(contentsOf: line.name)
                text.append(UInt8(ascii: ":"))
            }
            text.append(contentsOf: line.value)
            text.append(10)
            last = line.name
        }
    }

    /// `?acl&versionId=1`: what counts of the query, in order and decoded.
    private static func parameters(_ query: QueryFields, omitsEmptyValues: Bool = false) -> [UInt8] {
        let fields = query.fields.map { (name: PercentEncoding.decoded($0.name)[...], value: $0.value) }
            .filter { signedParameters.contains($0.name) }
            .sorted { $0.name.lexicographicallyPrecedes($1.name) }
        var text = [UInt8]()
        for (index, field) in fields.enumerated() {
            text.append(index == 0 ? UInt8(ascii: "?") : UInt8(ascii: "&"))
            text.append(contentsOf: field.name)
            guard let value = field.value, !(omitsEmptyValues && value.isEmpty) else { continue }
            text.append(UInt8(ascii: "="))
            text.append(contentsOf: PercentEncoding.decoded(value))
        }
        return text
    }
}
