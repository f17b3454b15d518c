import Access
import Daemon
import HTTPServer
import NIOCore
import StorageWire

/// POST of a form with files: each becomes an object below the path, if whoever has a key of the account or the container has signed the form.
///
/// One file after the other, as they come. What was stored before one that fails stays.
final class FormPost: GatewayRequest {
    private enum Part {
        /// Between two, or one that is no field.
        case none
        case field(name: [UInt8], value: [UInt8])
        case file(size: Int64, longest: Int64)
    }

    private var parser: MultipartParser?
    private var form = UploadForm()
    private var keys: [SigningKey] = []
    private var part = Part.none
    private var upload: ObjectUpload?
    /// The status of the last file, once there is one.
    private var status: Int?
    /// Something has to be known or done before the body goes on.
    private var isWaiting = true
    /// The upload takes no more for now.
    private var isHeldBack = false
    private var isReading = false
    private var hasEnded = false

    /// Whether a POST is such a form: only those have this type.
    static func isMeant(by head: RequestHead) -> Bool {
        head.withFirst(.contentType) { $0?.hasPrefixIgnoringCase("multipart/form-data") ?? false }
            && boundary(of: head) != nil
    }

    private static func boundary(of head: RequestHead) -> [UInt8]? {
        ParameterizedValue(head.value(of: "content-type") ?? [])["boundary"]
    }

    override func run() {
        guard let parser = MultipartParser(boundary: Self.boundary(of: head) ?? []) else {
            return fail(UploadForm.invalid(MultipartParser.Problem.start.rawValue))
        }
        self.parser = parser
        exchange.pauseBody()
        guard let account, let container else { return goOn() }
        find(account: account, container: container) { [self] result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(let facts):
                self.facts = facts
                findSigningKeys(account: account, container: container) { [self] keys in
                    self.keys = keys
                    goOn()
                }
            }
        }
    }

    override func body(_ chunk: ByteBuffer) {
        guard !isAnswered else { return }
        parser?.feed(chunk)
        read()
    }

    override func bodyEnded() {
        hasEnded = true
        parser?.finish()
        read()
    }

    override func disconnected(_ reason: DisconnectReason) {
        super.disconnected(reason)
        giveUp()
    }

    private func giveUp() {
        upload?.cancel()
        upload = nil
    }

    /// What was waited for is there.
    private func goOn() {
        isWaiting = false
        read()
    }

    /// Takes what has come, as far as the upload follows.
    private func read() {
        // What an event brings about may lead here again.
        guard !isReading else { return }
        isReading = true
        while !isWaiting, !isHeldBack, !isAnswered, let event = parser?.next() { take(event) }
        isReading = false
        guard !isAnswered, !hasEnded else { return }
        RequestThrottle.setUploadPaused(isWaiting || isHeldBack, of: self)
    }

    private func take(_ event: MultipartParser.Event) {
        switch (event, part) {
        case (.part(let headers), _): begin(headers)
        case (.bytes(let bytes), .field(let name, var value)):
            value += bytes.readableBytesView.prefix(UploadForm.longestValue - value.count)
            part = .field(name: name, value: value)
        case (.bytes(let bytes), .file(var size, let longest)):
            size += Int64(bytes.readableBytes)
            guard size <= longest else { return refuse(UploadForm.tooLong) }
            guard size <= Int64(clamping: gateway.constraints.maxFileSize) else {
                return conclude(OperationError(.tooLarge, "Your request is too large."))
            }
            part = .file(size: size, longest: longest)
            upload?.write(bytes)
        case (.partEnd, .field(let name, let value)): form.set(name, to: value)
        case (.partEnd, .file): finish()
        case (.bytes, .none), (.partEnd, .none): break
        case (.end, _): if let status { answer(status) } else { answer(400, UploadForm.noFiles) }
        case (.failure(let problem), _): refuse(UploadForm.invalid(problem.rawValue))
        }
    }

    private func begin(_ headers: [MetadataItem]) {
        let disposition = ParameterizedValue(headers.value(of: "content-disposition") ?? [])
        guard disposition.value.equals("form-data"), let filename = disposition["filename"], !filename.isEmpty else {
            part = disposition["name"].map { .field(name: $0, value: []) } ?? .none
            return
        }
        do throws(OperationError) {
            guard try form.addFile() else { return answer(400, UploadForm.tooManyFiles) }
            let longest = try form.longestFile()
            let given = try form.headers(headers)
            pass = try form.key(of: keys, path: SwiftPath.decoded(head.pathAndQuery), now: gateway.now()).pass
            part = .file(size: 0, longest: longest)
            store(filename, given)
        } catch {
            refuse(error)
        }
    }

    private func store(_ filename: [UInt8], _ headers: [MetadataItem]) {
        guard let account, let container else { return refuse(OperationError(.notFound)) }
        var prefix: [UInt8] = []
        if case .object(_, _, let object) = endpoint { prefix = object }
        let name = ObjectName(account: account, container: container, object: prefix + filename)
        do throws(OperationError) {
            try name.check(gateway.constraints)
            try headers.checkFields()
            let metadata = try ObjectMetadata(
                put: headers, object: name.object, now: loop.timestamps.datingTicks, constraints: gateway.constraints)
            isWaiting = true
            reach(name, .write, as: .write(expires: metadata.deleteAt != nil), length: 0) { [self] result in
                guard !isGone else { return }
                switch result {
                case .failure(let error): conclude(error)
                case .success(let target):
                    begin(target, metadata)
                    goOn()
                }
            }
        } catch {
            conclude(error)
        }
    }

    private func begin(_ target: ObjectTarget, _ metadata: ObjectMetadata) {
        let upload = ObjectUpload.make(
            loop, target, metadata.recordingExpiry(at: target, loop), expectedLength: -1,
            accepts: { [gateway] _, size in
                gateway.metrics.bytesIn.add(UInt64(clamping: size))
                return true
            },
            completion: { [self] outcome, _ in stored(outcome) })
        upload.onPause = { [self] paused in
            isHeldBack = paused
            read()
        }
        self.upload = upload
    }

    /// The file is whole.
    private func finish() {
        part = .none
        isWaiting = true
        upload?.finish()
    }

    private func stored(_ outcome: ObjectUpload.Outcome) {
        upload = nil
        isHeldBack = false
        switch outcome {
        case .stored:
            status = 201
            goOn()
        case .conditionFailed, .refused: conclude(OperationError(.checksumMismatch))
        case .unavailable(let failure): conclude(error(for: failure))
        }
    }

    // MARK: Answers

    /// The form itself is wrong, or not signed.
    private func refuse(_ error: OperationError) {
        giveUp()
        fail(error)
    }

    /// A file could not be stored.
    private func conclude(_ error: OperationError) {
        giveUp()
        guard let redirect else { return fail(error) }
        respond(to: redirect, error.status, "")
    }

    private func answer(_ status: Int, _ message: String = "") {
        giveUp()
        if let redirect { return respond(to: redirect, status, message) }
        var text = "\(status) \(SwiftErrorBody.reason(status))"
        if !message.isEmpty {
            let words = message.split(separator: " ").map { $0.prefix(1).uppercased() + $0.dropFirst() }
            text += "\r\nFormPost: " + words.joined(separator: " ")
        }
        var headers = headers()
        headers.append("Content-Type", "text/plain")
        respond(HTTPStatus(rawValue: UInt16(status)), headers, body: ByteBuffer(string: text))
    }

    /// Only where the form is signed: nobody else may use this store's good name to send browsers somewhere.
    private var redirect: [UInt8]? {
        let path = SwiftPath.decoded(head.pathAndQuery)
        guard (try? form.key(of: keys, path: path, now: gateway.now())) != nil else { return nil }
        return form.redirect
    }

    private func respond(to redirect: [UInt8], _ status: Int, _ message: String) {
        let address = UploadForm.address(redirect, status: status, message: message)
        var headers = headers()
        headers.append("Content-Type", "text/html; charset=UTF-8")
        headers.append("Location", bytes: address)
        respond(.seeOther, headers, body: ByteBuffer(bytes: SwiftErrorBody.html(303)))
    }
}
