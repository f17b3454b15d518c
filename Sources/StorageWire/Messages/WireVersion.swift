import Ring

/// A version of what nodes say to each other. `Documentation/formats/storage-wire.md` tells what came with each.
///
/// Two nodes use the newest that both speak, so that a cluster goes on while its nodes are upgraded one by one.
package struct WireVersion: RawRepresentable, Hashable, Comparable, Sendable, CustomStringConvertible {
    package let rawValue: UInt16

    package init(rawValue: UInt16) { self.rawValue = rawValue }

    package static let version2 = WireVersion(rawValue: 2)
    package static let version3 = WireVersion(rawValue: 3)
    package static let version4 = WireVersion(rawValue: 4)
    package static let version5 = WireVersion(rawValue: 5)
    package static let version6 = WireVersion(rawValue: 6)
    package static let version7 = WireVersion(rawValue: 7)
    package static let version8 = WireVersion(rawValue: 8)
    package static let version9 = WireVersion(rawValue: 9)
    package static let version10 = WireVersion(rawValue: 10)
    package static let version11 = WireVersion(rawValue: 11)
    package static let version12 = WireVersion(rawValue: 12)
    /// Those that this program speaks.
    package static let spoken = version2...version12

    package static func < (left: WireVersion, right: WireVersion) -> Bool { left.rawValue < right.rawValue }

    package var description: String { "\(rawValue)" }
}

extension StorageRequest {
    /// The first version that has the message. To a peer that speaks less it can't be sent.
    ///
    /// Messages that begin a longer call, and those that follow on one, are in the oldest version that is spoken: a link sends them before it
    /// knows its peer.
    package var minimumVersion: WireVersion {
        switch self {
        case .putObject, .openUpload, .chunk, .commitUpload, .readObject, .readBody, .updateObject, .deleteTable,
            .readTable, .listTable, .status, .workers, .setWorker, .verifyObject,
            .prepareMap,
            .readMap, .changeMap:
            .version2
        case .acceptMap(let accept): DecidedMap.isReference(accept.value) ? .version11 : .version2
        case .learnMap(let map): DecidedMap.isReference(map.value) ? .version11 : .version2
        case .readMapPart, .linkObject, .nodeCall: .version11
        case .deleteObject(let delete): delete.isPatient ? .version6 : .version2
        case .putRow(let put): put.isPatient ? .version6 : .version2
        case .replication(let request): request.minimumVersion
        case .program, .deleteAccount, .users: .version3
        case .reserveObject(let reserve): reserve.persists ? .version12 : .version4
        case .updateTable(let update): update.metadata.contains(where: \.tellsDeletion) ? .version5 : .version2
        case .restoreTable: .version5
        case .identity: .version7
        case .savings, .readRange: .version9
        case .clock: .version10
        }
    }

    /// The request without the optional fields that a peer does not know.
    package func fitted(to version: WireVersion) -> StorageRequest {
        guard version < .version12 else { return self }
        if case .readObject(var read) = self {
            read.isRepair = false
            return .readObject(read)
        }
        guard version < .version11 else { return self }
        if case .replication(.tables(var query)) = self {
            query.partPower = nil
            return .replication(.tables(query))
        }
        return version < .version8 ? withoutReserveAccess : self
    }

    /// The request for a peer that may speak less than version 8. It then fails on a full device, as any other write.
    package var withoutReserveAccess: StorageRequest {
        switch self {
        case .putObject(var put):
            put.reserveAccess = .none
            return .putObject(put)
        case .openUpload(var open):
            open.reserveAccess = .none
            return .openUpload(open)
        case .putRow(var put):
            put.reserveAccess = .none
            return .putRow(put)
        case .replication(.fetch(var fetch)):
            fetch.reserveAccess = .none
            return .replication(.fetch(fetch))
        default: return self
        }
    }
}

extension ReplicationRequest {
    /// As `StorageRequest.minimumVersion`.
    package var minimumVersion: WireVersion {
        switch self {
        case .digests, .range, .fetch, .tables, .rows, .fetchTables, .head, .list: .version2
        case .versions, .objects, .passes, .reclaim, .tablePasses, .deletedRows, .reclaimRows: .version3
        case .walk, .shard: .version11
        }
    }
}
