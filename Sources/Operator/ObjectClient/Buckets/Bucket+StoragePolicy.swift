import HTTPClient
import JSON
import LocalNode
import S3Protocol

/// See "Convert a bucket" in Documentation/guides/erasure-coding.md.
extension Bucket {
    /// Where a bucket of a Ringfort keeps its large objects.
    package struct Storage {
        package struct Conversion {
            package let bytes, totalBytes: Int64
            /// Whether it only waits for more replicas of the records.
            package let hasMovedAll: Bool
            /// Why it needs an operator.
            package let problem: String?
        }

        package let policy: String
        package let conversion: Conversion?
    }

    private static let storageSubresource = "ringfort-storage-policy"
    /// Its usual code, `OperationAborted`, asks for another attempt.
    private static let refusal = 409

    static func header(storagePolicy name: String) -> HTTPField { HTTPField("x-ringfort-storage-policy", name) }

    /// `nil` at another kind of store, or if these keys may not see it.
    package func storage() throws -> Storage? {
        var request = request("GET", Self.storageSubresource)
        // Another store takes it for a listing.
        request.query["max-keys"] = "1"
        guard let response = try S3Failure.ignoring(400, 403, 405, 501, in: { try client.send(request) }),
            let document = try? JSONValue(parsing: response.body), let policy = document["storagePolicy"]?.string
        else { return nil }
        guard let progress = document["conversion"], let bytes = progress["bytes"]?.integer,
            let total = progress["totalBytes"]?.integer
        else { return Storage(policy: policy, conversion: nil) }
        let conversion = Storage.Conversion(
            bytes: Int64(bytes), totalBytes: Int64(total), hasMovedAll: progress["hasMovedAll"] == .bool(true),
            problem: progress["problem"]?.string)
        return Storage(policy: policy, conversion: conversion)
    }

    /// Also keeps another store from taking `convert` for the creation of the bucket.
    package func requireStorage() throws -> Storage {
        guard let storage = try storage() else {
            throw CommandError("a storage policy needs Ringfort 1.1 or later, and the right s3:GetBucketLocation")
        }
        return storage
    }

    /// Starts a conversion, which the store carries out.
    package func convert(to policy: String) throws {
        _ = try requireStorage()
        var request = request("PUT", Self.storageSubresource)
        request.headers = [Self.header(storagePolicy: policy)]
        _ = try client.retrying(exceptAfter: Self.refusal) { try client.sendOnce(request) }
    }
}
