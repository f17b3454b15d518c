import Encoding
import NIOCore
import XML

@testable import S3Protocol

private let secret = [UInt8]("a secret that no seed has")
private let keys = SigningKeys()
/// 2013-05-24, the day of the examples in our tests.
private let now: Int64 = 1_369_353_600

func checkIsForged(_ signature: S3Signature) {
    check((try? signature.verify(secret: secret, keys: keys)) == nil, "nothing verifies without the secret")
}

/// A request line and headers, one a line: the signature, and what they say about the body.
func signature(_ input: [UInt8]) throws {
    let (line, headers) = input.cut(at: 10)
    let (method, rest) = line.cut(at: 32)
    var request = method.withUnsafeBytes { method in
        rest.cut(at: 32).0.withUnsafeBytes { SignableRequest(method: method, target: $0) }
    }
    for header in headers.split(separator: 10) {
        let (name, value) = Array(header).cut(at: UInt8(ascii: ":"))
        name.withUnsafeBytes { name in value[...].trimmed.withUnsafeBytes { request.append(name: name, value: $0) } }
    }
    let signature = try S3Signature(request, bucketOfHost: nil, now: UInt64(now))
    if let signature { checkIsForged(signature) }
    let body = try BodyDescription(request, payload: signature?.payload ?? .unsigned, contentLength: 100)
    check(body.length >= 0, "a length is not negative")
}

/// A byte that chooses the kind of body, then an `aws-chunked` body. Each `GOOD` becomes the signature that belongs
/// there, and `~` becomes 8 KiB, the minimum for a signed chunk that is not the last.
func signedChunks(_ input: [UInt8]) {
    guard let kind = input.first, input.count(where: { $0 == 126 }) <= 3 else { return }
    var body = input.dropFirst().flatMap { $0 == 126 ? [UInt8](repeating: 97, count: 8192) : [$0] }
    let time = SigningTime(seconds: now)
    let scope = SigningScope(region: [114], service: .s3, text: [115], time: time)
    let request = S3Signature(
        accessKey: [], isPresigned: false, payload: .unsigned, scope: scope, provided: [], stringToSign: [],
        receivedStringToSign: nil)
    let signatures = kind & 1 == 0 ? nil : ChunkSignatures(of: request, secret: secret, keys: keys)
    struct Outcome: Equatable {
        var payload: [UInt8] = []
        var error: S3Error?
    }
    func read(_ pieces: [ByteBuffer], length: Int) -> Outcome {
        var chunks = ChunkedPayload(
            length: Int64(length), signatures: signatures, hasSignedTrailers: kind & 3 == 3,
            trailer: kind & 4 == 0 ? nil : .crc32)
        var outcome = Outcome()
        do throws(S3Error) {
            for var piece in pieces {
                while let bytes = try chunks.next(from: &piece) { outcome.payload += bytes.array }
            }
            _ = try chunks.finish()
        } catch { outcome.error = error }
        return outcome
    }
    var (first, isSigned) = (read([ByteBuffer(bytes: body)], length: 1 << 20), false)
    while let text = first.error?.details.first(where: { $0.name == "StringToSign" })?.value,
        let place = body[...].range(of: "GOOD")
    {
        let key = keys.key(secret: secret, day: time.day, region: scope.region)
        body.replaceSubrange(place, with: ByteText.hex(key.code(text)))
        (first, isSigned) = (read([ByteBuffer(bytes: body)], length: 1 << 20), true)
    }
    let length = first.payload.count + (kind & 8 == 0 ? 0 : 1)
    let outcome = readWholeAndSplit(body) { read($0, length: length) }
    guard outcome.error == nil else { return }
    check(outcome.payload.count == length, "a payload has its stated length")
    check(signatures == nil || isSigned, "signed chunks need signatures")
}

/// The policy of a form.
func formPolicy(_ input: [UInt8]) throws {
    let policy = try PostPolicy(base64: ByteText.base64(input))
    var form = PostForm()
    try form.append([UInt8]("key"), [UInt8]("user/a"))
    check((try? policy.check(form, bucket: [98], now: .max)) == nil, "a policy expires")
    try policy.check(form, bucket: [98], now: 0)
    try policy.lengths.check(10)
}

/// A policy of each kind, then after a zero byte the value of all condition keys in a request.
func policy(_ input: [UInt8]) {
    let (text, value) = input.cut(at: 0)
    let (bucket, account) = ([UInt8]("b"), [UInt8]("AUTH_a"))
    let questions = [nil, PolicyCaller(accounts: [account], user: [117])].map { caller in
        PolicyQuestion(action: "s3:GetObject", resource: bucket + [47] + value, caller: caller) { _ in
            value.isEmpty ? nil : value.split(separator: 0).map(Array.init)
        }
    }
    func checkVerdicts(hasDenials: Bool, _ judge: (PolicyQuestion) -> PolicyVerdict) {
        for question in questions where judge(question) == .denied {
            check(hasDenials || question.budget.isExhausted, "only a Deny denies")
        }
    }
    for text in Set([text, MinIOPolicy.translate(bucketPolicy: text, account: account, .withVersions)]) {
        guard let policy = try? BucketPolicy(stored: text, bucket: bucket) else { continue }
        for asMinIO in [false, true] {
            checkVerdicts(hasDenials: policy.hasDenials) { policy.judge($0, asMinIO: asMinIO) }
        }
        _ = (policy.isPublic, policy.named, policy.problem)
    }
    for text in Set([text, MinIOPolicy.translate(userPolicy: text)]) {
        if let policy = try? UserPolicy(stored: text) { checkVerdicts(hasDenials: policy.hasDenials, policy.judge) }
    }
    if let policy = try? TrustPolicy(stored: text) { _ = questions.map(policy.judge) }
}

/// The documents of the S3 API. A configuration that was accepted must be accepted in the form that is stored.
func s3XML(_ input: [UInt8]) throws {
    let document = try XMLElement.parse(input)
    func checkStored(line: UInt = #line, _ read: (XMLElement) throws -> XMLElement) {
        guard let stored = try? read(document) else { return }
        check((try? read(XMLElement.parse(stored.written().array))) != nil, "what is stored can be read", line: line)
    }
    checkStored { document in
        let rules = try LifecycleRules(document)
        let item = LifecycleRules.Item(key: [97], size: 1 << 20, modified: now)
        _ = (rules.expiration(of: item, tags: nil), rules.storageClass(of: item, tags: nil, now: now))
        _ = (rules.removesVersion(item, since: now, newer: 1, tags: nil, now: now), rules.abortion(of: [], begun: now))
        return rules.document
    }
    checkStored { try ReplicationRules($0).document }
    checkStored { try NotificationRules($0).document }
    checkStored { try InventoryConfiguration($0).document }
    for subresource in ["", "acl", "cors", "delete", "encryption", "logging", "object-lock", "versioning", "website"] {
        _ = XMLSchema.request(for: subresource)?.problem(in: document)
    }
    _ = try? CORSRules(document).answer(origin: [UInt8]("http://a"), method: [UInt8]("GET"), isPreflight: true)
    _ = try? WebsiteConfiguration(document).redirect([97], error: 404)
    _ = (try? TagSet(document, most: 10), try? AccessControlList.parse(document), try? LockConfiguration(document))
    _ = (try? Retention.parse(document, now: now), try? LoggingConfiguration.parse(document, owner: [97]))
    _ = (try? S3ListingPage(document), S3ResponseBody(input))
}
