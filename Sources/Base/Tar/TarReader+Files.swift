import NIOCore

extension TarReader {
    /// The contents of the files of an archive in memory, by name. Links and sparse files are left out.
    package static func files(in archive: some Sequence<UInt8>) throws(TarProblem) -> [String: [UInt8]] {
        var reader = TarReader()
        reader.feed(ByteBuffer(bytes: archive))
        reader.finish()
        var files: [String: [UInt8]] = [:]
        var name: String?
        while let event = reader.next() {
            switch event {
            case .file(let file):
                name = file.isPlain ? String(decoding: file.name, as: UTF8.self) : nil
                if let name { files[name] = [] }
            case .bytes(let bytes): if let name { files[name]? += bytes.readableBytesView }
            case .fileEnd, .end: break
            case .failure(let problem): throw problem
            }
        }
        return files
    }
}

extension TarReader.File {
    /// Whether the bytes that follow are the whole content of the file.
    package var isPlain: Bool { linkTarget == nil && !isSparse }
}
