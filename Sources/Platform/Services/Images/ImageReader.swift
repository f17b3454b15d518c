import DiskImages
import JSON
import NIOCore
import PlatformKit

/// Gives the bytes of an image piece by piece, and finds out about them on the way. Used by one thread.
final class ImageReader {
    private let source: () throws -> ByteBuffer?
    private let format: ImageData.Format
    private var rest: ByteBuffer?
    private var isChecked = false
    private(set) var inspection = FormatInspection()
    let sha512 = ImageHasher(.sha512)
    private var ova: OVAReader?
    /// The machine in an OVA, after the last byte.
    private(set) var appliance: Appliance?
    /// Why there is none.
    private(set) var ovaProblem: String?
    private(set) var size: Int64 = 0
    private(set) var isOver = false
    /// Bytes that the piece under way still takes.
    var room: Int64 = 0

    init(_ source: @escaping () throws -> ByteBuffer?, _ format: ImageData.Format) {
        self.source = source
        self.format = format
        ova = format.container == "ova" && !format.isCopy ? OVAReader() : nil
    }

    func next() throws -> ByteBuffer? {
        guard room > 0 else { return nil }
        guard var chunk = try rest ?? source() else {
            isOver = true
            appliance = try readOVA { try $0.finish() }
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
        part.withUnsafeReadableBytes { sha512.update($0) }
        try readOVA { try $0.add(part) }
        inspection.add(part.readableBytesView)
        // Nobody has to send the rest of what can't be used.
        if !isChecked, inspection.isDone {
            isChecked = true
            try check(isWhole: false)
        }
        return part
    }

    @discardableResult
    private func readOVA<Value>(_ body: (OVAReader) throws -> Value) throws -> Value? {
        do { return try ova.map(body) } catch let fault as Fault where fault.code == Fault.unusableOVA {
            (ova, ovaProblem) = (nil, fault.message)
            return nil
        }
    }

    private func check(isWhole: Bool) throws {
        let refusal = inspection.refusal(of: format.disk, in: format.container, isWhole: isWhole)
        if let refusal { throw Fault(415, refusal) }
    }
}
