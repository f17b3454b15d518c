import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Lists, restores and deletes the items of the trash, whatever their kind.
struct TrashHandlers: Sendable {
    private static let maxPage = 1000

    let context: Context
    private var trash: Trash { Trash(context: context) }

    var routes: [Route] {
        [
            Route(.get, "/trash", .reader("trash:get_all"), run: list),
            Route(.get, "/trash/{id}", .reader("trash:get"), run: show),
            Route(.delete, "/trash/{id}", .member("trash:delete"), run: delete),
            Route(.post, "/trash/{id}/restore", .member("trash:restore"), 202, run: restore),
            Route(.get, "/trash_limits", .reader("trash:get_limits"), run: showLimits),
            Route(.put, "/trash_limits", .admin("trash:update_limits"), run: setLimits),
        ]
    }

    /// Newest first.
    private func list(_ call: Call, _ query: TrashQuery) throws -> Paged<TrashItemView> {
        let isAll = query.allTenants && query.projectID == nil && call.isAdmin
        var entries = try trash.entries(of: isAll ? nil : project(query.projectID, call)).reversed()
            .filter { query.kind ?? $0.item.kind == $0.item.kind }[...]
        if let marker = query.page.marker {
            guard let index = entries.firstIndex(where: { $0.item.id.text == marker }) else {
                throw Fault.notFound("Marker", marker)
            }
            entries = entries[(index + 1)...]
        }
        let page = Array(entries.prefix(min(query.page.limit ?? Self.maxPage, Self.maxPage)))
        let limits = try trash.limits(for: page)
        let views = page.compactMap { entry in limits[entry.item.projectID].map { TrashItemView(entry.item, $0) } }
        return Paged(views, next: entries.count > page.count ? page.last?.item.id.text : nil, call)
    }

    private func show(_ call: Call) throws -> TrashItemView {
        let item = try find(call).item
        var view = TrashItemView(item, try context.read { try TrashLimits(of: item.projectID, in: $0) })
        view.userName = try context.configuration.userName(item.userID)
        guard item.kind != .image else { return view }
        let contents = try TrashedDisks(of: item)
        view.volumes = contents.volumes.map(Self.view)
        view.addresses = contents.surroundings?.addresses ?? []
        let others =
            contents.surroundings?.attachedIDs.filter { id in !contents.volumes.contains { $0.id == id } } ?? []
        view.detachedVolumes = try context.read { rows in try others.compactMap { try Volume.find($0, in: rows) } }
            .filter { $0.projectID == item.projectID && $0.status == .available }.map(Self.view)
        // They hold a server's user data.
        if call.isByService, call.address == nil { view.details = contents.details ?? .null }
        return view
    }

    private static func view(of volume: Volume) -> TrashItemView.Volume {
        TrashItemView.Volume {
            $0.volumeID = volume.id
            $0.size = volume.size
            $0.name = volume.isHidden ? nil : volume.name
        }
    }

    private func delete(_ call: Call) throws -> NoContent {
        let entry = try find(call)
        try entry.bin.delete(entry.item.id)
        return .done
    }

    private func restore(_ call: Call, _ request: TrashRestoreRequest) throws -> TrashRestoreView {
        let entry = try find(call)
        let item = entry.item
        try item.requireRestorable()
        // An image can be without an owner.
        guard try item.projectID.isEmpty || call.acting(in: item.projectID, context.world) != nil else {
            throw Fault.conflict("The \(item.title) cannot be restored, because its project has been deleted.")
        }
        return try entry.bin.restore(item, request.name, call)
    }

    private func find(_ call: Call) throws -> Trash.Entry {
        let id: TrashItemID = try call.pathID()
        guard let entry = try trash.find(id), call.isAdmin || entry.item.projectID == call.caller?.project?.id else {
            throw TrashItem.missing(id)
        }
        return entry
    }

    private func project(_ named: String?, _ call: Call) throws -> String {
        guard let named, named != call.caller?.project?.id else { return try call.projectID }
        guard call.isAdmin else { throw Fault(403, "Only an administrator can see another project's trash.") }
        return named
    }

    // MARK: Limits

    private func showLimits(_ call: Call, _ query: TrashLimitsQuery) throws -> TrashLimitsView {
        try limits(of: query.defaults ? Quotas.defaults : project(query.projectID, call))
    }

    private func setLimits(_ call: Call, _ request: TrashLimitsRequest) throws -> TrashLimitsView {
        if let id = request.projectID, try context.world.projectState(id) == .deleted {
            throw Fault.notFound("Project", id)
        }
        let project = request.projectID ?? Quotas.defaults
        let values = [TrashLimits.secondsKey: request.seconds, TrashLimits.gigabytesKey: request.gigabytes]
        try context.write(expecting: [Lock.project(project)]) {
            try Quotas.set(values.compactMapValues(\.self), of: project, in: $0.rows)
        }
        return try limits(of: project)
    }

    private func limits(of project: String) throws -> TrashLimitsView {
        let limits = try context.read { try TrashLimits(of: project, in: $0) }
        let kept = try project == Quotas.defaults ? [] : trash.entries(of: project).filter { $0.item.eviction == nil }
        var view = TrashLimitsView()
        view.awaitsUpgrade = !context.world.isUpgradeFinished()
        view.seconds = view.awaitsUpgrade ? 0 : limits.seconds
        view.gigabytes = limits.gigabytes
        view.items = TrashLimits.maxItems
        view.usedBytes = kept.reduce(0) { $0 + $1.item.countedBytes }
        view.usedItems = kept.count
        if view.seconds > 0 {
            view.notice = "The trash keeps what you delete for \(view.retention), unless it runs out of room."
        }
        return view
    }
}

extension TrashItemView {
    fileprivate init(_ item: TrashItem, _ limits: TrashLimits) {
        self.init()
        id = item.id
        kind = item.kind
        resourceID = item.resourceID
        name = item.name
        projectID = item.projectID
        userID = item.userID
        status = item.eviction != nil ? .evicted : item.restoreID != nil ? .restoring : .restorable
        reason = item.eviction.map { "It was removed early, because \($0.reason)." }
        bytes = item.bytes
        snapshotBytes = item.snapshotBytes
        snapshots = item.snapshots
        deletedAt = Moment(item.createdAt)
        expiresAt = Moment(item.eviction == nil ? limits.expiry(of: item) : item.updatedAt ?? item.createdAt)
    }
}
