internal import Daemon
package import NIOCore

/// Lets a device's user refuse a put because of the metadata of the object that it would replace.
///
/// Only an object whose metadata was updated after its body is read for that, so other puts cost nothing more.
package final class OverwriteGuard: Sendable {
    /// Whether the put is refused. It runs on the commit stream.
    package typealias Rule = @Sendable (_ old: ByteBuffer, _ new: ByteBuffer) -> Bool

    private let rule = SharedFunction<Rule>()

    package static func install(on log: DeviceLog, _ rule: @escaping Rule) {
        log.stream.overwrites.rule.value = rule
    }

    /// A damaged record protects nothing, or it could never be replaced. One that cannot be read now fails the put.
    func refuses(
        _ new: ByteBuffer, over old: ObjectEntry, _ reader: RecordReader, _ batch: BatchBuffer
    ) throws(DeviceLogError) -> Bool {
        guard old.kind == .live, old.timestamp != old.dataTimestamp, let rule = rule.value else { return false }
        if let stored = batch.metadata(at: old.record) { return rule(stored, new) }
        do { return rule(try reader.metadata(at: old.record, mayBlock: true).1, new) } catch {
            guard error == .corrupt else { throw error }
            return false
        }
    }
}
