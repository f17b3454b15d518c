import Access
import Daemon
import S3Protocol

extension HTTPClientRequest.AWSSigning {
    /// Returns the fields with `Host` and those of the signature added.
    func sign(_ fields: [HTTPField], of request: HTTPClientRequest) throws(HTTPClientError) -> [HTTPField] {
        guard let service = SigningService(rawValue: service), !region.contains(":"),
            (region + accessKey).utf8.allSatisfy({ $0 > 32 && $0 != 127 })
        else {
            throw HTTPClientError(.invalidRequest, "the access key, region or service is not valid")
        }
        var fields = fields
        let hash = fields.firstIndex { $0.isNamed("x-amz-content-sha256") }.map { fields.remove(at: $0).value }
        if !fields.contains(where: { $0.isNamed("Host") }) { fields.append(HTTPField("Host", request.url.authority)) }
        let target = request.url.path + (request.url.query.map { "?\($0)" } ?? "")
        let signer = RequestSigner(
            accessKey: Array(accessKey.utf8), secretKey: Array(secretKey.utf8), region: region, service: service)
        let signed = signer.sign(
            method: request.method, target: Array(target.utf8),
            headers: fields.map { ($0.name, Array($0.value.trimming { $0 == 32 || $0 == 9 })) },
            now: WallClock.system.seconds, payloadHash: hash)
        return signed.map { HTTPField(name: $0.name, value: $0.value) }
    }
}
