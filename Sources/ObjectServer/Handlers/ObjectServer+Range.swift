import Daemon
import DeviceLog
import NIOCore
import StorageWire
import Synchronization

extension ObjectServer {
    func readRange(_ read: ReadRange, call: ServerCall) {
        guard let log = device(read.address.device, call: call) else { return }
        clientRequests.add(1, ordering: .relaxed)
        guard !shares.isSmall(read: read.length) else {
            shares.noteSmallRead()
            return send(read, from: log, call: call)
        }
        shares.admit(bytes: read.length, on: call.eventLoop) { [self] in send(read, from: log, call: call) }
    }

    private func send(_ read: ReadRange, from log: DeviceLog, call: ServerCall) {
        do throws(DeviceLogError) {
            call.reply(try Self.response(to: read, from: log, mayBlock: false))
        } catch .wouldBlock {
            log.reply(to: call) { try Self.response(to: read, from: log, mayBlock: true) }
        } catch {
            call.reply(.failed(StorageFailure(error)))
        }
    }

    private static func response(to read: ReadRange, from log: DeviceLog, mayBlock: Bool) throws(DeviceLogError)
        -> StorageReply
    {
        let key = ObjectKey(policy: read.address.policy, hash: read.address.hash)
        guard case .live(let object) = try log.object(key, body: .inline, mayBlock: mayBlock), read.length > 0,
            read.offset >= 0, read.offset <= object.bodyLength - Int64(read.length)
        else { return .absent }
        let bytes: ByteBuffer?
        switch object.body {
        case .inline(let body): bytes = body.getSlice(at: body.readerIndex + Int(read.offset), length: read.length)
        case .blob(let reader): bytes = try reader.read(offset: read.offset, length: read.length, mayBlock: mayBlock)
        }
        guard let bytes else { return .absent }
        return .object(
            ObjectReply(
                timestamp: Timestamp(rawValue: object.timestamp),
                dataTimestamp: Timestamp(rawValue: object.dataTimestamp), head: ByteBuffer(),
                bodyLength: Int64(read.length), body: bytes))
    }
}
