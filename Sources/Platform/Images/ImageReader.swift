import Access
internal import CCrypto
import Daemon
import NIOCore
import PlatformKit
import Ring
import Synchronization

/// Gives the bytes of an image piece by piece, and finds out about them on the way. Used by one thread.
final class ImageReader {
    private let source: () throws -> ByteBuffer?
    private let format: ImageData.Format
    private var rest: ByteBuffer?
    private var isChecked = false
    private(set) var inspection = FormatInspection()
    let md5 = BodyHash(.md5)
    let sha512: HashThread
    private(set) var size: Int64 = 0
    private(set) var isOver = false
    /// Bytes that the piece under way still takes.
    var room: Int64 = 0

    init(_ source: @escaping () throws -> ByteBuffer?, _ format: ImageData.Format) throws {
        do { sha512 = try HashThread(.sha512) } catch {
            throw Fault(503, "Too many uploads are under way. Try again later.", detail: "no thread: \(error)")
        }
        self.source = source
        self.format = format
    }

    func next() throws -> ByteBuffer? {
        guard room > 0 else { return nil }
        guard var chunk = try rest ?? source() else {
            isOver = true
            try check(isWhole: true)
            return nil
        }
        rest = nil
        let length = Int(min(room, Int64(chunk.readableBytes)))
        guard let part = chunk.readSlice(length: length) else { return nil }
        if chunk.readableBytes > 0 { rest = chunk }
        room -= Int64(length)
        size += Int64(length)
        guard size <= format.most else { throw Fault(413, "The image may have \(format.most) bytes, and has more.") }
        sha512.update(part)
        part.withUnsafeReadableBytes { md5.update($0) }
        inspection.add(part.readableBytesView)
        // Nobody has to send the rest of what can't be used.
        if !isChecked, inspection.isDone {
            isChecked = true
            try check(isWhole: false)
        }
        return part
    }

    private func check(isWhole: Bool) throws {
        let refusal = inspection.refusal(of: format.disk, in: format.container, isWhole: isWhole)
        if let refusal { throw Fault(415, refusal) }
    }
}

/// A hash over bytes that go by.
final class BodyHash {
    enum Kind { case md5, sha512 }

    private let context = EVP_MD_CTX_new()

    init(_ kind: Kind) { EVP_DigestInit_ex(context, kind == .md5 ? EVP_md5() : EVP_sha512(), nil) }

    deinit { EVP_MD_CTX_free(context) }

    func update(_ bytes: UnsafeRawBufferPointer) { EVP_DigestUpdate(context, bytes.baseAddress, bytes.count) }

    /// In hexadecimal digits. To be called once.
    func finish() -> String {
        var digest = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
        var length: UInt32 = 0
        EVP_DigestFinal_ex(context, &digest, &length)
        return String(decoding: ByteText.hex(Array(digest.prefix(Int(length)))), as: UTF8.self)
    }
}

/// A hash that a thread of its own takes of bytes that go by: two in a row would have an image come at half the speed of an object. Used by one thread.
final class HashThread {
    private final class Digits: Sendable {
        let text = Mutex("")
    }

    private let inbox: Inbox
    private let room = Semaphore()
    private let digits = Digits()
    private var thread: ServiceThread?

    /// - Throws: when the process may not have another thread.
    init(_ kind: BodyHash.Kind) throws {
        inbox = Inbox { [room] in room.post() }
        thread = try ServiceThread(named: "hash") { [inbox, digits] in
            let hash = BodyHash(kind)
            while let bytes = try? inbox.next() { bytes.withUnsafeReadableBytes { hash.update($0) } }
            digits.text.withLock { $0 = hash.finish() }
        }
    }

    deinit { _ = finish() }

    /// Blocks while the thread is too far behind.
    func update(_ bytes: ByteBuffer) {
        if inbox.push(bytes) { room.wait() }
    }

    /// In hexadecimal digits, once the thread is through with all bytes.
    func finish() -> String {
        inbox.end()
        thread?.join()
        thread = nil
        return digits.text.withLock { $0 }
    }
}
