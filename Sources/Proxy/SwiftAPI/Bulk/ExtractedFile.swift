import Access
import NIOCore
import StorageWire

/// Reads back a file that an archive upload has stored, for a hard link to it. Bound to its event loop.
final class ExtractedFile {
    typealias Completion = (Result<ObjectHead, OperationError>) -> Void

    let name: ObjectName
    private let request: GatewayRequest
    private let earliest: Timestamp
    private var completion: Completion?
    private var read: ObjectRead?
    private var found: (reply: ObjectReply, size: Int64)?
    private var body: (any BodyStream)?

    /// - Parameter earliest: when the upload began. An older object of that name is not the archive's file.
    init(_ name: ObjectName, of request: GatewayRequest, since earliest: Timestamp) {
        self.name = name
        self.request = request
        self.earliest = earliest
    }

    /// Finds the object, with the caller's right to read it; 404 when the archive has not stored it.
    func open(then completion: @escaping Completion) {
        self.completion = completion
        request.reach(name, .read) { [self] result in
            switch result {
            case .failure(let error): finish(.failure(error))
            case .success(let target): find(target)
            }
        }
    }

    /// Writes the content to `upload` and finishes that, or calls `failed`.
    func send(to upload: ObjectUpload, failed: @escaping () -> Void) {
        guard let read, let found else { return failed() }
        if let inline = found.reply.body {
            upload.write(inline)
            return upload.finish()
        }
        let body = read.pull(
            0..<found.size, of: found.reply, onChunk: { upload.write($0) },
            onEnd: { isWhole in if isWhole { upload.finish() } else { failed() } })
        self.body = body
        upload.onPause = { [weak self] isPaused in if isPaused { self?.body?.pause() } else { self?.body?.resume() } }
        body.resume()
    }

    /// Stops reading; no callback follows.
    func close() {
        completion = nil
        body?.cancel()
        body = nil
        read?.end()
        read = nil
        found = nil
    }

    private func find(_ target: ObjectTarget) {
        guard completion != nil else { return }
        read?.end()
        let read = ObjectRead(request.loop, target: target, wanted: .body, newest: true) { [self] outcome in
            switch outcome {
            case .notFound: finish(.failure(OperationError(.notFound)))
            case .unavailable(let failure):
                request.log(failure)
                finish(.failure(OperationError(.unavailable)))
            case .found(let reply): take(reply)
            }
        }
        self.read = read
        read.start()
    }

    private func take(_ reply: ObjectReply) {
        guard let read, reply.timestamp >= earliest, let object = ObjectHead(live: reply, request.loop) else {
            return finish(.failure(OperationError(.notFound)))
        }
        if let version = object.currentVersion { return find(read.target.version(version)) }
        // Another client has replaced the file with something that an archive never stores.
        guard object.link == nil, !object.isStaticManifest else { return finish(.failure(OperationError(.conflict))) }
        request.loop.findKey(of: object) { [self] key in
            guard self.read === read else { return }
            do throws(EncryptionProblem) {
                found = (
                    try read.unlock(reply, of: object, with: nil, request.loop.objectKeys, managed: key), object.size
                )
            } catch {
                return finish(.failure(OperationError(error == .unavailable ? .unavailable : .conflict)))
            }
            finish(.success(object))
        }
    }

    private func finish(_ result: Result<ObjectHead, OperationError>) {
        let completion = completion
        self.completion = nil
        completion?(result)
    }
}
