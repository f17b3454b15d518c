import Daemon

/// Multipart uploads.
extension BucketWorkload {
    typealias Upload = (key: String, id: String, content: BucketCall.Content, etag: String)

    /// Leaves an upload that a later request may complete or abort.
    func upload() throws {
        if let upload = try beginUpload() { uploads.append(upload) }
    }

    private func beginUpload() throws -> Upload? {
        let source = has(.copies) && world.chance(0.4) ? sources.popLast() : nil
        let (key, content) = (world.pick(keys), source ?? newContent())
        guard let id = try step(BucketCall(.beginUpload, key)).upload,
            let etag = try step(BucketCall(.putPart(content, upload: id), key, by: source == nil ? .plain : .copy)).etag
        else { return nil }
        return (key, id, content, etag)
    }

    /// Days pass during an upload. Then its client goes on just as the sweeper looks at it, or never.
    func idle() throws {
        if !cluster.modelledCalls.contains(where: { $0.action == .dialect && $0.outcome == .done }), world.chance(0.7) {
            try step(BucketCall(.dialect))
            world.run(until: world.now + world.microseconds(0...8_000_000))
        }
        guard let (key, id, content, etag) = try beginUpload() else { return }
        for _ in 0..<world.pick(1...2) {
            let sweepers = cluster.workers(named: "upload-sweeper")
            for sweeper in sweepers { sweeper.pause() }
            try skipDays()
            world.run(until: world.now + 2 * Simulation.second)
            world.after(world.microseconds(0...30_000), in: cluster.outside) {
                for sweeper in sweepers { sweeper.resume() }
            }
            switch world.pick(0..<3) {
            case 0: try step(BucketCall(.complete(content, nil, upload: id, etag: etag), key), risk: 0.3)
            case 1: try step(BucketCall(.putPart(content, upload: id), key), risk: 0.3)
            default: world.run(until: world.now + 3 * Simulation.second)
            }
            try step(BucketCall(.listParts(upload: id), key))
            if cluster.calls.contains(where: { $0.content == content && $0.key == key }) { return }
        }
    }
}
