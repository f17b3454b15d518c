package import JSON

extension LiveEvent {
    /// MinIO's record, as listeners get it. Unlike in Amazon's, the name begins with `s3:`, and the key is not encoded.
    package var record: JSONValue { record(name: name.rawValue, key: key) }

    /// What MinIO posts to a target. There the record's key is encoded as in a form, with its slashes.
    func notification(name: String) -> JSONValue {
        let encoded = key.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map { part in
            String(decoding: EventFields.formEncoded(Array(part)), as: UTF8.self)
        }
        return JSONValue(fields: [
            "EventName": name, "Key": "\(bucket)/\(key)",
            "Records": [record(name: name, key: encoded.joined(separator: "%2F"))],
        ])
    }

    private func record(name: String, key: String) -> JSONValue {
        let fields = metadata.map { fields in
            JSONValue.object(fields.sorted { $0.key < $1.key }.map { JSONMember($0.key, .string($0.value)) })
        }
        let object = JSONValue(omittingNil: [
            "key": key, "size": size, "eTag": etag, "contentType": metadata?["content-type"], "userMetadata": fields,
            "versionId": version, "sequencer": sequencer,
        ])
        let place = JSONValue(fields: [
            "name": bucket, "ownerIdentity": JSONValue(fields: ["principalId": account]),
            "arn": "arn:aws:s3:::" + bucket,
        ])
        let s3 = JSONValue(fields: [
            "s3SchemaVersion": "1.0", "configurationId": "Config", "bucket": place, "object": object,
        ])
        let (principal, address) = (sender?.principal ?? "", sender?.address ?? "")
        return JSONValue(fields: [
            "eventVersion": "2.0", "eventSource": "minio:s3", "awsRegion": "", "eventTime": time, "eventName": name,
            "userIdentity": JSONValue(fields: ["principalId": principal]),
            "requestParameters": JSONValue(fields: ["principalId": principal, "region": "", "sourceIPAddress": address]
            ),
            "responseElements": JSONValue(omittingNil: ["x-amz-request-id": sender?.requestID]), "s3": s3,
            "source": JSONValue(fields: ["host": address, "port": "", "userAgent": sender?.userAgent ?? ""]),
        ])
    }
}
