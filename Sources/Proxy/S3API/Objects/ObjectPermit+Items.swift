import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// Reads and changes what is stored with an object besides its bytes, such as its ACL, tags and locks.
///
/// All of it is about the version that the request names, or else the current one.
extension ObjectPermit {
    /// Fails with `notFound` for a delete marker, and with `forbidden` if the object's own ACL has to allow the action
    /// and does not.
    func readObject() async throws -> ObjectHead {
        guard let object = try await record(of: findVersion())?.head, !object.isDeleteMarker else {
            throw OperationError(.notFound)
        }
        try confirm(object)
        return object
    }

    /// Sets an item of the object; `nil` removes it.
    func setItem(_ name: [UInt8], _ value: [UInt8]?) async throws {
        guard value?.count ?? 0 <= CompressedItem.maxStoredLength else { throw S3Error(.maxMessageLengthExceeded) }
        request.audit.note(changes: [ObjectHead.Header(name: name, value: value ?? [])])
        try await changeObject { $0.with(name, value) }
    }

    /// Stores and returns what `change` makes of the object. It may be called several times, and throws to refuse.
    @discardableResult
    func changeObject(_ change: (ObjectHead) throws -> ObjectHead) async throws -> ObjectHead {
        let attribute = ChangeTimes.Attribute(subresource: S3Route.subresource(in: request.s3.parameters))
        // The update reads the key anyway, and notices if that has got versions meanwhile.
        var triesKey = version == nil && !bucket.hasVersions
        while true {
            let id = triesKey ? nil : try await findVersion()
            triesKey = false
            if attribute == .retention || attribute == .hold, id?.isNull ?? true { try await waitUntilLockIsKnown() }
            if let changed = try await update(id, attribute, change) {
                if let event = event(for: attribute) { try await notify(change: event, of: changed) }
                return changed
            }
            try await followNullVersion()
        }
    }

    private func event(for attribute: ChangeTimes.Attribute?) -> NotificationRules.Event? {
        if attribute == .tags { return request.head.method == .delete ? .untagging : .tagging }
        return attribute == .retention ? .retention : attribute == .hold ? .legalHold : nil
    }

    /// `nil` if the object has moved from its key to the other versions, and nothing was changed.
    private func update(
        _ id: VersionID?, _ attribute: ChangeTimes.Attribute?, _ change: (ObjectHead) throws -> ObjectHead
    ) async throws -> ObjectHead? {
        var hasMoved = false
        var result = Result<ObjectHead, any Error>.failure(OperationError(.notFound))
        let isStored = try await updateHead(of: id) { record in
            let object = record.head
            hasMoved = object.currentVersion != nil
            guard !hasMoved else { return nil }
            result = Result {
                guard !object.isDeleteMarker else { throw S3Error(.methodNotAllowed) }
                return try change(object)
            }
            let new = try? result.get().unmodified(since: record.reply.timestamp)
            guard bucket.hasVersions, let attribute else { return new }
            return new?.changed(attribute, from: object, at: request.timestamps.next())
        }
        guard !hasMoved else { return nil }
        let changed = try result.get()
        guard isStored else { throw OperationError(.notFound) }
        return changed
    }

    /// The version that has the metadata; `nil` if the object is stored under its key.
    private func findVersion() async throws -> VersionID? {
        while true {
            if case .version(let id)? = version {
                request.versionID = id.text
                return id
            }
            guard let object = try await record()?.head else { throw OperationError(.notFound) }
            guard let current = object.currentVersion else { return nil }
            guard version != nil else {
                request.versionID = current.text
                return current
            }
            try await followNullVersion()
        }
    }

    /// Another node can move the version `null` before this one knows that versioning is on.
    private func followNullVersion() async throws {
        guard version != nil else { return }
        guard try await relocateNullVersion() else { throw S3Error(.noSuchVersion) }
        try request.checkConnected()
    }
}
