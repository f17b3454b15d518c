import HTTPServer
import NIOCore
import Proxy
import S3Protocol

/// Turns the headers that a client signed into the headers that handlers and policies see.
extension RequestHead {
    private static let signatureParameters: [StaticString] = [
        "x-amz-algorithm", "x-amz-credential", "x-amz-date", "x-amz-expires", "x-amz-signedheaders", "x-amz-signature",
        "x-amz-security-token", "x-amz-content-sha256",
    ]

    /// Adds the `x-amz-*` parameters of a presigned URL as headers.
    ///
    /// - Throws: `InvalidArgument` for a parameter that contradicts a header or could not be one.
    func withPresignedHeaders(_ parameters: QueryParameters) throws(S3Error) -> RequestHead {
        var added: [(name: [UInt8], value: [UInt8])] = []
        for (name, value) in parameters.all(from: "x-amz-") where Self.isHeader(name, value) {
            let sent = name.withUnsafeBytes { first(name: $0) }
            guard sent?.elementsEqual(value) ?? true, value.allSatisfy({ $0 >= 32 && $0 != 127 || $0 == 9 }) else {
                throw S3Error(.invalidArgument, details: [S3Error.Detail("ArgumentName", name)])
            }
            if sent == nil { added.append((name, value)) }
        }
        return added.isEmpty ? self : with(fields: added)
    }

    /// SDKs that presign an upload without seeing its body put the checksum of an empty body into the URL, and name
    /// its algorithm. Amazon ignores both. Any other checksum was chosen by the signer and is enforced.
    private static func isHeader(_ name: [UInt8], _ value: [UInt8]) -> Bool {
        guard !signatureParameters.contains(where: { name.equalsIgnoringCase($0) }),
            !name.equalsIgnoringCase("x-amz-sdk-checksum-algorithm")
        else { return false }
        return ChecksumAlgorithm(header: name.map(ASCII.lower)).map { Checksum.ofEmptyBody($0).base64 != value } ?? true
    }

    /// Drops the optional S3 headers that are empty: SDKs send one for a setting that was left blank.
    ///
    /// Empty metadata is a value. An empty copy source or delete condition stays and fails the request, which would
    /// otherwise overwrite or delete an object.
    var withoutEmptyS3Headers: RequestHead {
        withoutEmptyFields { name in
            guard name.hasPrefixIgnoringCase("x-amz-") else { return name.equalsIgnoringCase("range") }
            return !name.hasPrefixIgnoringCase("x-amz-meta-") && !name.equalsIgnoringCase("x-amz-copy-source")
                && !name.hasPrefixIgnoringCase("x-amz-if-match-")
        }
    }
}
