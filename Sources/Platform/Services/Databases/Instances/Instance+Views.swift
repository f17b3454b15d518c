import Hypervisor
import PlatformKit
import SQL
import ServiceAPI

/// The payload of `trove.instance.*`.
struct InstanceEvent: Document {
    var id, instanceID: DatabaseInstanceID?
    var tenantID, userID, displayName, state: String?
    var createdAt: Moment?
    var instanceType: String?
    var instanceTypeID: FlavorID?
    var volumeSize, instanceSize: Int?
    var datastore: String?
    /// Of its guest, in `trove.instance.condition`.
    @Field(.omitsNil) var condition: String?
}

extension Instance {
    func notification(state: String = "active", in rows: SQLConnection) throws -> InstanceEvent {
        InstanceEvent(
            id: id, instanceID: id, tenantID: projectID, userID: userID, displayName: name, state: state,
            createdAt: Moment(milliseconds: createdAt), instanceType: flavor.name, instanceTypeID: flavor.id,
            volumeSize: size, instanceSize: flavor.ram, datastore: try version(in: rows).datastoreName)
    }

    func view(of version: DatastoreVersion, _ call: Call, _ rows: SQLConnection) throws -> DatabaseInstanceView {
        var view = DatabaseInstanceView()
        view.id = id
        view.links = call.links("instances", id)
        view.name = name
        view.status = status
        view.operatingStatus = operatingStatus
        view.flavor.id = flavor.id
        view.flavor.links = call.links("flavors", flavor.id)
        view.datastore = version.reference
        view.volume.size = size
        view.volume.used = health.usedBytes.map { Double(gibibytesIn: $0) }
        view.access = access
        view.locality = locality
        view.tenantID = projectID
        view.created = Moment(milliseconds: createdAt)
        view.updated = Moment(milliseconds: updatedAt)
        view.launchedAt = launchedAt.map { Moment(milliseconds: $0) }
        view.port = version.engine.port
        view.fault = failure
        if health.reportedAt > 0 { view.serviceStatusUpdated = Moment(milliseconds: health.reportedAt) }
        let listed =
            clientAddresses.map { DatabaseInstanceView.Address($0, on: nic.networkID) }
            + clientPublicAddresses.map { DatabaseInstanceView.Address($0, on: nil) }
        if !listed.isEmpty {
            view.addresses = listed
            view.ip = listed.map(\.address)
        }
        if !hasFailed {
            view.serverID = serverID
            view.volumeID = volumeID
        }
        try addReferences(to: &view, call, rows)
        view.tls = tlsView
        if has(.archive), !hasFailed { view.archive = try archiveView(at: probedAt, in: rows) }
        return view
    }

    private var tlsView: DatabaseInstanceView.TLS? {
        guard has(.tls), let extras = nic.extras, let address = clientPublicAddresses.first ?? formerAddress.address
        else { return nil }
        return DatabaseInstanceView.TLS {
            $0.port = extras.tlsPort
            $0.connection = extras.connection?.replacing(
                "{address}:", with: address.contains(":") ? "[\(address)]:" : "\(address):"
            )
            .replacing("{address}", with: address).replacing("{port}", with: "\(extras.tlsPort)")
        }
    }

    private func archiveView(at now: Int, in rows: SQLConnection) throws -> DatabaseInstanceView.Archive {
        let window = try Archive.all(of: id, in: rows).compactMap { try $0.window(in: rows) }.last
        return try DatabaseInstanceView.Archive {
            $0.days = archiveDays
            $0.restorableFrom = window.map { Moment(milliseconds: $0.lowerBound + 999) }
            $0.restorableUntil = window.map { Moment(milliseconds: $0.upperBound) }
            $0.problem = try Archiver.problem(of: self, at: now, in: rows)
        }
    }

    private func addReferences(to view: inout DatabaseInstanceView, _ call: Call, _ rows: SQLConnection) throws {
        func peer(_ id: DatabaseInstanceID) -> DatabaseInstanceView.Peer {
            DatabaseInstanceView.Peer {
                $0.id = id
                $0.links = call.links("instances", id)
            }
        }
        if let replicaOf {
            view.replicaOf = peer(replicaOf)
            view.replicating = health.isConnected
        }
        let replicas = try replicas(in: rows)
        if !replicas.isEmpty { view.replicas = replicas.map { peer($0.id) } }
        guard let configurationID else { return }
        view.configuration = try DatabaseInstanceView.Configuration {
            $0.id = configurationID
            $0.name = try ConfigurationGroup.require(configurationID, in: rows).name
            $0.links = call.links("configurations", configurationID)
        }
    }

    private var failure: DatabaseInstanceView.Failure? {
        let current = isServing ? health.condition?.message ?? health.message ?? settingsRefusal : nil
        guard let message = current ?? fault else { return nil }
        return DatabaseInstanceView.Failure {
            $0.message = message
            $0.created = Moment(milliseconds: current == nil ? faultAt : probedAt)
        }
    }
}
