import DeviceLog
import NIOCore
import StorageWire

/// Responds to a `ReadRange` with further ranges. It leaves out what it cannot read, which the caller then requests
/// range by range.
struct ScatteredRead: Sendable {
    private typealias Found = (index: Int, bytes: ByteBuffer)

    private let parts: [ReadRange.Part]
    private let policy: UInt8
    private let log: DeviceLog

    /// Threads that share the ranges that are not in memory.
    private static let maximumJobs = 4

    init(_ request: ReadRange, from log: DeviceLog) {
        parts = request.parts
        policy = request.address.policy
        self.log = log
    }

    func respond(to call: ServerCall) {
        let (cached, cold) = read(Array(parts.indices), mayBlock: false)
        // On a hard disk, so many seeks would outlast the request's timeout.
        guard !cold.isEmpty, !log.isRotational else { return call.reply(response(with: cached)) }
        let share = (cold.count + Self.maximumJobs - 1) / Self.maximumJobs
        let jobs = stride(from: 0, to: cold.count, by: share).map { start in
            log.workers.run(on: call.eventLoop, as: .request) {
                read(Array(cold[start...].prefix(share)), mayBlock: true).found
            }
        }
        EventLoopFuture.whenAllComplete(jobs, on: call.eventLoop).whenSuccess { results in
            call.reply(response(with: cached + results.flatMap { (try? $0.get()) ?? [] }))
        }
    }

    /// Consecutive ranges of one object share its lookup.
    private func read(_ indices: [Int], mayBlock: Bool) -> (found: [Found], cold: [Int]) {
        var found: [Found] = []
        var cold: [Int] = []
        var last: (key: ObjectKey, state: Result<ObjectState, DeviceLogError>)?
        for index in indices {
            let part = parts[index]
            let key = ObjectKey(policy: policy, hash: part.hash)
            if last?.key != key {
                let state = Result { () throws(DeviceLogError) in try log.object(key, mayBlock: mayBlock) }
                last = (key, state)
            }
            do throws(DeviceLogError) {
                guard case .live(let object)? = try last?.state.get(),
                    let bytes = try object.bytes(at: part.offset, length: part.length, mayBlock: mayBlock)
                else { continue }
                found.append((index, bytes))
            } catch {
                if error == .wouldBlock { cold.append(index) }
            }
        }
        return (found, cold)
    }

    private func response(with found: [Found]) -> StorageReply {
        var bodies = [ByteBuffer?](repeating: nil, count: parts.count)
        for (index, bytes) in found { bodies[index] = bytes }
        return ReadRange.response(with: bodies)
    }
}

extension StoredObject {
    /// `nil` if the body lacks any of these bytes.
    func bytes(at offset: Int64, length: Int, mayBlock: Bool) throws(DeviceLogError) -> ByteBuffer? {
        guard length > 0, offset >= 0, offset <= bodyLength - Int64(length) else { return nil }
        switch body {
        case .inline(let bytes): return bytes.getSlice(at: bytes.readerIndex + Int(offset), length: length)
        case .blob(let reader): return try reader.read(offset: offset, length: length, mayBlock: mayBlock)
        }
    }
}
